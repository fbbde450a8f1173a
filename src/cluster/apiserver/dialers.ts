// How the API server reaches kubelets, and what is outside of the cluster. The composition root
// injects both dialers.
import type { Duplex } from 'node:stream';
import type { NodeConnection } from '../../core/base/node-connection.ts';

/** The connection to a kubelet; throws StatusError 503/500 when the node has none. */
export type NodeDialer = (nodeName: string) => NodeConnection;

/**
 * Returns a function that connects to a host outside the cluster, or undefined for a direct
 * connection. A server that runs in the pod network needs this dialer.
 */
export type OutsideDialer = (host: string, port: number) => (() => Promise<Duplex>) | undefined;
