/**
 * What ends promises about time if machines are processes: how long something takes then also depends on what
 * else the computer does.
 */
export const REAL_TIME = "real-time";
