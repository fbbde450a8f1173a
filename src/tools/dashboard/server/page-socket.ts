// Each page has one WebSocket for all its topics. The page gives each subscription a number to tell
// them apart.
import { setMaxListeners } from 'node:events';
import { WebSocketServer, type WebSocket } from 'ws';
import { errorMessage } from '../../../core/base/errors.ts';
import type { PageMessage, ProcessMessage } from '../protocol.ts';
import type { Channel, Handlers } from '../topics/topic.ts';
import type { OnSocket } from './page-server.ts';

interface Open {
  readonly closing: AbortController;
  onInput?: (input: unknown) => void;
}

type AnyHandler = (params: unknown, channel: Channel<unknown, unknown>) => Promise<void>;

/**
 * The maximum size of a message: enough for several manifests of the largest size that an API
 * server accepts.
 */
const MESSAGE_BYTES_MAX = 16 * 2 ** 20;

/** `handlersOf` gets the context that the page has asked for, if any, and must not throw. */
export function servePages(
  handlersOf: (context: string | undefined) => Promise<Partial<Handlers>>,
): OnSocket {
  const sockets = new WebSocketServer({ noServer: true, maxPayload: MESSAGE_BYTES_MAX });
  return (request, socket, head) => {
    const context = new URLSearchParams(request.url?.split('?')[1]).get('context') ?? undefined;
    void handlersOf(context).then((handlers) =>
      sockets.handleUpgrade(request, socket, head, (page) => servePage(page, handlers)),
    );
  };
}

function servePage(socket: WebSocket, handlers: Partial<Handlers>): void {
  const topics = new Map<number, Open>();
  const send = (message: ProcessMessage) =>
    new Promise<void>((resolve) => socket.send(JSON.stringify(message), () => resolve()));

  const open = async (id: number, name: string, params: unknown) => {
    const topic: Open = { closing: new AbortController() };
    // Each container's log stream adds an abort listener.
    setMaxListeners(0, topic.closing.signal);
    topics.get(id)?.closing.abort();
    topics.set(id, topic);
    try {
      if (!Object.hasOwn(handlers, name)) throw new Error(`there is no topic ${name}`);
      await (handlers[name as keyof Handlers] as AnyHandler)(params, {
        send: (data) => send({ id, data }),
        onInput: (listener) => (topic.onInput = listener),
        signal: topic.closing.signal,
      });
      await send({ id, end: true });
    } catch (error) {
      await send({ id, end: true, error: errorMessage(error) });
    }
    topic.closing.abort();
    if (topics.get(id) === topic) topics.delete(id);
  };

  socket.on('message', (data: Buffer) => {
    try {
      const message = JSON.parse(data.toString()) as PageMessage;
      if ('open' in message) void open(message.id, message.open, message.params);
      else if ('input' in message) topics.get(message.id)?.onInput?.(message.input);
      else topics.get(message.id)?.closing.abort();
    } catch {
      socket.close(1008, 'invalid message');
    }
  });
  // 'close' follows an error.
  socket.on('error', () => {});
  socket.on('close', () => {
    for (const { closing } of topics.values()) closing.abort();
  });
}
