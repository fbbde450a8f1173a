// What a file says of a cluster beyond the options of `up`, as plain data.
import type { Taint } from '../../core/api/generated/types.ts';
import type { AdmissionSettings } from '../apiserver/admission/admission-settings.ts';
import type { NodeMount } from '../node/volume/node-mounts.ts';
import type { PortMapping } from '../net/services/plan/map-ports.ts';

export interface NodeLayout {
  readonly labels: Readonly<Record<string, string>>;
  readonly taints: readonly Taint[];
  readonly mounts: readonly NodeMount[];
}

export interface Layout {
  /** In the order of their numbers; there may be more nodes, or fewer. */
  readonly nodes: readonly NodeLayout[];
  readonly ports: readonly PortMapping[];
  readonly admission: AdmissionSettings;
  /** A JSON file with ApiServerSettings, for a cluster of `ordinal envtest`. It is read once. */
  readonly apiServerFile?: string;
}
