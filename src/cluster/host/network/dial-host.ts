// The server's side of host-dialer.ts. It opens connections to webhooks outside the cluster, and
// asks for the network process to be started in the host network. The channel passes sockets as
// descriptors, so no data goes through another process.
import { Server, Socket } from 'node:net';
import { isHostName } from '../../net/dns/machine-names.ts';
import type { ImageChannel, ImageReply } from '../../node/image/image-messages.ts';
import type { AddressPlan } from '../../node/runtime/cluster-network.ts';
import type { HostNetworkAccess } from '../lifecycle/serve-options.ts';
import type { ConnectionEnds, Stranger } from './connection-owner.ts';

export interface DialRequest {
  readonly id: number;
  readonly host: string;
  readonly port: number;
  /** Listens on the address instead of connecting to it. */
  readonly listens?: boolean;
}

/** Asks who has opened a connection that the server has accepted from the host. */
export interface OwnerRequest {
  readonly id: number;
  readonly ends: ConnectionEnds;
}

/**
 * A request to start the network process. Both the dialer and the shell that waits in its place
 * understand it.
 */
export interface StartRequest {
  readonly start: 'network';
}

/** A message to or from the image puller. Null content means that the puller has exited. */
export interface ImagesMessage<Content> {
  readonly images?: Content;
}

/** A system error, serialized as JSON. */
export interface DialFailure {
  readonly message: string;
  readonly code: string | undefined;
  readonly address: string | undefined;
  readonly port: number | undefined;
  readonly hostname: string | undefined;
}

/**
 * The dialer's reply, which comes with the connected socket unless the dial failed. A reply without
 * an ID announces that the dialer has started.
 */
export interface DialReply {
  readonly id?: number;
  readonly failure?: DialFailure;
  /** The reply to an OwnerRequest. Null for the owner. */
  readonly stranger?: Stranger | null;
}

interface Waiting {
  readonly resolve: (result: Socket | Server | Stranger | null) => void;
  readonly reject: (error: Error) => void;
}

/**
 * Connects and listens in the host's network by sending requests to the dialer process over the
 * launcher's channel (`process.send`). The first request starts the dialer. Call this only once in
 * a process.
 */
export function createOutsideDialer({
  isClusterAddress,
}: AddressPlan): Pick<HostNetworkAccess, 'dial' | 'listen' | 'findStranger'> {
  const waiting = new Map<number, Waiting>();
  let lastId = 0;

  process.on('message', (message, handle) => {
    const { id, failure, stranger } = message as DialReply;
    if (id === undefined) return;
    const call = waiting.get(id);
    waiting.delete(id);
    if (failure) call?.reject(Object.assign(new Error(failure.message), failure));
    else if (stranger !== undefined) call?.resolve(stranger);
    else if (!(handle instanceof Socket || handle instanceof Server))
      call?.reject(new Error('EOF'));
    else if (call) call.resolve(handle);
    else if (handle instanceof Socket) handle.destroy();
  });
  process.on('disconnect', () => {
    for (const { reject } of waiting.values()) reject(ended());
    waiting.clear();
  });

  const ask = async (request: Omit<DialRequest, 'id'> | Omit<OwnerRequest, 'id'>) => {
    if (!process.connected) throw ended();
    const id = ++lastId;
    const result = new Promise<Socket | Server | Stranger | null>((resolve, reject) =>
      waiting.set(id, { resolve, reject }),
    );
    void startDialer().then(() => send({ id, ...request }));
    return await result;
  };
  // The name that pods use for the host becomes `localhost`, because the host itself cannot resolve
  // it.
  const dial = (name: string, port: number) =>
    ask({ host: isHostName(name) ? 'localhost' : name, port }) as Promise<Socket>;
  return {
    dial: (host, port) => (isClusterAddress(host) ? undefined : () => dial(host, port)),
    listen: ({ address: host, port }) => ask({ host, port, listens: true }) as Promise<Server>,
    async findStranger({ localAddress, localPort, remoteAddress, remotePort }) {
      const ends = { localAddress, localPort, remoteAddress, remotePort };
      return ((await ask({ ends })) as Stranger | null) ?? undefined;
    },
  };
}

let started: Promise<void> | undefined;

/** Resolves when the dialer listens. */
function startDialer(): Promise<void> {
  started ??= new Promise((resolve) => {
    process.on('message', (message) => {
      if (Object.keys(message as object).length === 0) resolve();
    });
    send({}); // a line that the waiting shell reads, see launch.ts
  });
  return started;
}

/** The channel to the image puller. The dialer starts that process and relays its messages. */
export function createImageChannel(): ImageChannel {
  return {
    send: (request) => void startDialer().then(() => send({ images: request })),
    listen(listener) {
      process.on('message', (message) => {
        const { images } = message as ImagesMessage<ImageReply | null>;
        if (images !== undefined) listener(images ?? undefined);
      });
      process.on('disconnect', () => listener(undefined));
    },
  };
}

/** Starts the network process, which announces its own readiness. */
export function startNetworkProcess(): void {
  send({ start: 'network' } satisfies StartRequest);
}

function send(message: DialRequest | object): void {
  // Send errors are ignored, because the 'disconnect' event reports when the other side is gone.
  process.send?.(message, undefined, {}, () => {});
}

function ended(): Error {
  return new Error('the process that opens connections in the host network has exited');
}
