/** The client sent invalid RESP. It receives an error reply, and its connection is closed. */
export class ProtocolError extends Error {}
