// Reads the objects that pods refer to, straight from the server: a node needs few of them, rarely.
import type {
  ConfigMap,
  CSIDriver,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  Secret,
  TokenRequest,
  TokenRequestSpec,
  VolumeAttachment,
} from '../../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { ignoring, isForbidden, isNotFound } from '../../../core/api/meta/status-error.ts';
import { csiDrivers, volumeAttachments } from '../../../core/api/other-resources.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import {
  configMaps,
  nodes,
  persistentVolumeClaims,
  persistentVolumes,
  pods,
  secrets,
  serviceAccounts,
} from '../../../core/api/resources.ts';
import type { Clock } from '../../../core/base/clock.ts';
import type { Client, ObjectName } from '../../../core/client/client.ts';

/** Methods resolve with undefined if there is no such object and throw every other error. */
export interface ObjectReader {
  pod(name: ObjectName): Promise<Pod | undefined>;
  configMap(name: ObjectName): Promise<ConfigMap | undefined>;
  secret(name: ObjectName): Promise<Secret | undefined>;
  claim(name: ObjectName): Promise<PersistentVolumeClaim | undefined>;
  volume(name: string): Promise<PersistentVolume | undefined>;
  node(name: string): Promise<Node | undefined>;
  csiDriver(name: string): Promise<CSIDriver | undefined>;
  attachment(name: string): Promise<VolumeAttachment | undefined>;
  /** A new token of a service account; throws if the account does not exist. */
  token(account: ObjectName, spec: TokenRequestSpec): Promise<TokenRequest>;
}

/**
 * The root CA ConfigMap is cached, because nearly every pod mounts it and it changes only with the
 * cluster's CA.
 */
const ROOT_CA = 'kube-root-ca.crt';
const ROOT_CA_MS = 30_000;

export function createObjectReader(client: Client, clock: Clock): ObjectReader {
  const read = async <T extends KubernetesObject>(
    resource: ResourceDefinition<T>,
    name: ObjectName,
  ): Promise<T | undefined> => {
    return await client.resource(resource).get(name).catch(ignoring(isNotFound));
  };
  const rootCas = new Map<string | undefined, Promise<ConfigMap | undefined>>();
  const rootCa = (name: ObjectName) => {
    const { namespace } = name;
    const known = rootCas.get(namespace);
    if (known) return known;
    const asked = read(configMaps, name);
    rootCas.set(namespace, asked);
    const forget = () => void rootCas.delete(namespace);
    asked.then((found) => (found ? clock.schedule(ROOT_CA_MS, forget) : forget()), forget);
    return asked;
  };
  return {
    pod: (name) => read(pods, name),
    configMap: (name) => (name.name === ROOT_CA ? rootCa(name) : read(configMaps, name)),
    secret: (name) => read(secrets, name),
    claim: (name) => read(persistentVolumeClaims, name),
    volume: (name) => read(persistentVolumes, { name }),
    csiDriver: (name) => read(csiDrivers, { name }),
    async attachment(name) {
      try {
        return await read(volumeAttachments, { name });
      } catch (error) {
        // A kubelet gets Forbidden for a missing object, as it would for another node's.
        if (isForbidden(error)) return undefined;
        throw error;
      }
    },
    node: (name) => read(nodes, { name }),
    async token(account, spec) {
      const body = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec };
      const reply = await client
        .resource(serviceAccounts)
        .createSubresource({ ...account, subresource: 'token' }, body);
      return reply as TokenRequest;
    },
  };
}
