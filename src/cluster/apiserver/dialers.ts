// The dialers with which the API server connects to kubelets and to hosts outside the cluster. The
// composition root injects both.
import type { Duplex } from 'node:stream';
import type { NodeConnection } from '../../core/base/node-connection.ts';

/**
 * Returns the connection to a node's kubelet. Throws StatusError 503 or 500 if the node has no
 * connection.
 */
export type NodeDialer = (nodeName: string) => NodeConnection;

/**
 * Returns a function that connects to a host outside the cluster, or undefined for a direct
 * connection. A server that runs in the pod network needs this dialer.
 */
export type OutsideDialer = (host: string, port: number) => (() => Promise<Duplex>) | undefined;
