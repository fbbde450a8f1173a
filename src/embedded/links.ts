// The way to the clusters that this one is linked to. Part of the composition root.
import type { Link } from '../api/multicluster/link-secret.ts';
import type { OutsideDialer } from '../apiserver/dialers.ts';
import type { Runnable } from '../base/runnable.ts';
import type { ControllerContext } from '../client/controller-context.ts';
import { connectByHttp, followLinks, type LinkedClusters } from '../client/linked-clusters.ts';

export interface LinkSettings {
  readonly dialOutside?: OutsideDialer | undefined;
}

export function createLinks(
  { dialOutside }: LinkSettings,
  context: ControllerContext,
): LinkedClusters & Runnable {
  const wayTo = ({ api }: Link) => {
    const { hostname, port, protocol } = new URL(api.server);
    const usual = protocol === 'https:' ? 443 : 80;
    const dial = dialOutside?.(hostname.replace(/^\[|\]$/g, ''), Number(port || usual));
    return dial ? { dial } : {};
  };
  return followLinks(context.informers, connectByHttp(context, wayTo));
}
