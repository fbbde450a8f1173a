// The options of the embedded cluster.
import type { Client } from '../../core/client/client.ts';
import type { GuardProgram } from '../../statefulset/controller/plan/snapshot.ts';
import type { CertificateFiles } from '../apiserver/identity/certificates.ts';
import type { VolumeBackend } from '../controllers/persistentvolume/volume-backend.ts';
import type { SnapshotBackend } from '../controllers/volumesnapshot/snapshot-backend.ts';
import type { ApiOptions } from './create-api.ts';
import { type HttpSettings } from './http-routing.ts';
import { type LinkSettings } from './links.ts';
import { type EmbeddedOperator } from './operators.ts';

export interface EmbeddedOptions extends ApiOptions, Pick<LinkSettings, 'tunnels'> {
  readonly certificateFiles: CertificateFiles;
  /** Names of the machine that the server's certificate carries besides the standard ones. */
  readonly hostNames: readonly string[];
  /** Directory of the `local` storage class. */
  readonly volumesDirectory: string;
  /**
   * Converts a volume's disk image to a directory. Absent if images are mounted or left unchanged.
   */
  readonly unpackVolume?: ((path: string) => Promise<boolean>) | undefined;
  /** Makes, grows and removes the data of volumes. */
  readonly volumeBackend: VolumeBackend;
  /** Creates and removes volume snapshots. Absent if snapshots are not supported. */
  readonly snapshotBackend?: SnapshotBackend | undefined;
  readonly operators?: readonly EmbeddedOperator[];
  /** The fencing sidecar. Without it, fencing is unavailable. */
  readonly guard?: GuardProgram | undefined;
  /** Without these settings, Ingresses and Gateways are not served. */
  readonly http?: HttpSettings | undefined;
  /** Called when the namespaces exist, and before any client is served. */
  readonly createMoreDefaults?: (admin: Client) => Promise<void>;
}
