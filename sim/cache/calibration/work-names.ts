/**
 * In calibration measurements, the work of a policy's message handler is named by one of these prefixes
 * followed by the message type.
 */
export const MESSAGE = "message ";
export const RECORD = "record ";
