// The cluster's DNS server, which resolves the names of the Services and pods in the API. It also
// passes its records to the network process, which answers while the server is down.
import type { InformerFactory } from '../../../core/client/informer.ts';
import { syncClusterSetRecords } from './clusterset-feeder.ts';
import { hostAliasRecords } from './machine-names.ts';
import type { DnsRecord } from './plan/record.ts';
import { createDnsServer, type DnsServer, type DnsServerOptions } from './server.ts';
import { syncZoneRecords } from './zone-feeder.ts';
import { Zone } from './zone.ts';

/** All records of a zone by owner, as the initial state for a follower. */
export type ZoneContent = readonly (readonly [owner: string, records: readonly DnsRecord[]])[];

/** Another DNS server that mirrors the zone. */
export interface ZoneMirror {
  /**
   * Called once all names are known, with the initial content. Every later change is passed to
   * `replace()`.
   */
  follow(content: () => ZoneContent): void;
  replace(owner: string, records: readonly DnsRecord[]): void;
}

export interface ClusterDnsOptions extends Omit<DnsServerOptions, 'zone'> {
  /** The informer factory, which must not have been started yet. */
  readonly informers: InformerFactory;
  /** `cluster.local`. */
  readonly domain: string;
  /** The address at which pods reach the host. */
  readonly hostAddress: string;
  /** The API has ServiceImports. */
  readonly hasImports?: boolean;
  readonly follower?: ZoneMirror | undefined;
}

/**
 * The owner key of the static records. It cannot collide with a Service's key, which has a slash.
 */
const HOST = 'host';

/**
 * Creates the DNS server, whose zone is fed by the informers. The caller must resolve
 * `options.filled` once they have synced.
 */
export function createClusterDns(options: ClusterDnsOptions): DnsServer {
  const { informers, domain, hostAddress, follower, hasImports, ...serverOptions } = options;
  const zone = new Zone(domain);
  zone.replace(HOST, hostAliasRecords(hostAddress));
  const feeders = hasImports ? [syncZoneRecords, syncClusterSetRecords] : [syncZoneRecords];
  const stops = feeders.map((feed) => feed(zone, informers));
  const server = createDnsServer({ ...serverOptions, zone });
  return {
    ports: server.ports,
    async start() {
      await server.start();
      if (!follower) return;
      void Promise.resolve(options.filled).then(() => {
        zone.onReplace = (owner, records) => follower.replace(owner, records);
        follower.follow(() => zone.content());
      });
    },
    async stop() {
      for (const stop of stops) stop();
      await server.stop();
    },
  };
}
