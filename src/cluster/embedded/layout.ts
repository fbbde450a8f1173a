// The settings of a cluster's configuration file that are not options of `up`.
import type { Taint } from '../../core/api/generated/types.ts';
import type { AdmissionSettings } from '../apiserver/admission/admission-settings.ts';
import type { PortMapping } from '../net/services/plan/map-ports.ts';
import type { NodeMount } from '../node/volume/node-mounts.ts';

export interface NodeLayout {
  readonly labels: Readonly<Record<string, string>>;
  readonly taints: readonly Taint[];
  readonly mounts: readonly NodeMount[];
}

export interface ClusterLayout {
  /** Ordered by node number. The cluster may have more or fewer nodes than entries. */
  readonly nodes: readonly NodeLayout[];
  readonly ports: readonly PortMapping[];
  readonly admission: AdmissionSettings;
  /** A JSON file with ApiServerSettings, for a cluster of `ordinal envtest`. It is read once. */
  readonly apiServerFile?: string;
}
