/** How the work of a policy's handlers is named in samples: one of these, and then the kind of the message. */
export const MESSAGE = "message ";
export const RECORD = "record ";
