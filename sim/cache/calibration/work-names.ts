/** In samples, a policy handler's work is named by one of these prefixes followed by the message type. */
export const MESSAGE = "message ";
export const RECORD = "record ";
