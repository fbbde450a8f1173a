// Each page has one WebSocket for all its topics. The page gives each subscription a number to tell
// them apart.
import { setMaxListeners } from 'node:events';
import { WebSocketServer, type WebSocket } from 'ws';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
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

export interface Pages {
  readonly onSocket: OnSocket;
  /** Makes the pages of a context connect again, and so get its new handlers. */
  reconnect(context: string): void;
  /** Tells all pages that the dashboard stops, so that they do not wait for it. */
  dismiss(): void;
}

/**
 * `handlersOf` gets the context that the page has asked for, or else `first`. It must not throw.
 */
export function servePages(
  first: string,
  handlersOf: (context: string) => Promise<Partial<Handlers>>,
): Pages {
  const sockets = new WebSocketServer({ noServer: true, maxPayload: MESSAGE_BYTES_MAX });
  const contexts = new WeakMap<WebSocket, string>();
  return {
    onSocket(request, socket, head) {
      const context = new URLSearchParams(request.url?.split('?')[1]).get('context') ?? first;
      void handlersOf(context).then((handlers) =>
        sockets.handleUpgrade(request, socket, head, (page) => {
          contexts.set(page, context);
          servePage(page, handlers);
        }),
      );
    },
    reconnect(context) {
      for (const page of sockets.clients) if (contexts.get(page) === context) page.close();
    },
    dismiss() {
      const message: ProcessMessage = { isStopping: true };
      for (const page of sockets.clients) page.send(JSON.stringify(message));
    },
  };
}

const remedyOf = (error: unknown) =>
  error instanceof OrdinalError && error.action !== undefined ? ` (${error.action})` : '';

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
      await send({ id, end: true, error: errorMessage(error) + remedyOf(error) });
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
