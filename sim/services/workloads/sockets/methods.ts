/**
 * Socket actions are written as requests with pseudo-methods such as `EMIT`, so that id references, logins
 * and placeholders work as they do for HTTP. The path may end with `#event`, `#/namespace` or
 * `#/namespace#event`.
 */

/** Maps each pseudo-method that sends a message to the pseudo-method that opens its connection. */
export const CONNECTION_OF: Readonly<Record<string, string>> = { EMIT: "SOCKETIO", SEND: "WEBSOCKET" };
export const SOCKET_METHODS = ["SOCKETIO", "WEBSOCKET", "SSE", "EMIT", "SEND"];

const methodIn = (label: string): string => label.split(" ", 1)[0] as string;

/** This predicate and the next two accept a method, or a label such as `EMIT /socket.io/#bid`. */
export const isOnSocket = (label: string): boolean => SOCKET_METHODS.includes(methodIn(label));
export const isMessage = (label: string): boolean => Object.hasOwn(CONNECTION_OF, methodIn(label));
export const isListener = (label: string): boolean => isOnSocket(label) && !isMessage(label);

/**
 * Appended to an operation's label while its client connects, subscribes or disconnects, as opposed to
 * sending the message.
 */
export const HANDSHAKE = "/handshake";

/**
 * A placeholder for the login's `Authorization` token. It can be used in Socket.IO's `auth`, in a message or
 * in the query.
 */
export const TOKEN = "$token";

/**
 * A pseudo-header that is never sent. Requests with the same value share one connection, which stays open.
 */
export const KEEP_OPEN = "x-keep-open";

/** Encodes a Socket.IO namespace or event name as a URL fragment. */
export const fragmentOf = (name: string): string =>
  `#${encodeURIComponent(name).replaceAll("%3A", ":").replaceAll("%2F", "/")}`;
