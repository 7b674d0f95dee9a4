/**
 * The Redis version reported to clients, which use it to detect features. redis-py enables client-side
 * caching from 7.4 on.
 */
export const REDIS_VERSION = "7.4.0";
