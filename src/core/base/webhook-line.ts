// A webhook line is a reverse tunnel to an operator in development, whose machine the API server
// cannot reach. The operator keeps WebSockets open, and each carries one connection.

/**
 * The URL path prefix, which is followed by the name of a line. A user who may `post` to that path
 * may serve the webhook calls of that line.
 */
export const WEBHOOK_TUNNEL_PATH = '/webhook-lines/';
export const WEBHOOK_TUNNEL_PROTOCOL = 'line.ordinal.dev';
/** A webhook at `https://NAME` with this ending is called over the line of that name. */
export const WEBHOOK_TUNNEL_DOMAIN = '.line.ordinal.internal';
