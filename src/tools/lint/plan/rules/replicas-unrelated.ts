// Finds several replicas of a stock database that a Service presents as one, although nothing joins
// them.
import type { Container, Service } from '../../../../core/api/generated/types.ts';
import { jsonText } from '../../../../core/api/meta/exact-json.ts';
import { nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { settingsText } from '../../../catalog/plan/data/data-paths.ts';
import { hiddenVariablesOf } from '../../../catalog/plan/data/hidden-settings.ts';
import { startsServerDirectly } from '../../../catalog/plan/data/server-commands.ts';
import {
  hasKnownImage,
  serversIn,
  type DatabaseContainer,
} from '../../../catalog/plan/data/servers.ts';
import { objectInNamespaceOf, type Workload } from '../../../catalog/plan/data/workload.ts';
import { isDockerOfficial } from '../../../catalog/plan/families.ts';
import { objectsOfKind, type Application } from '../application.ts';
import type { Rule } from '../change.ts';
import type { Problem } from '../finding.ts';
import { replicasOf } from './pvc-shared.ts';

export const replicasUnrelated: Rule = (change) =>
  [...change.after.workloads.values()].flatMap((workload): Problem[] => {
    const replicas = replicasOf(workload, change);
    if (replicas < 2 || sharesVolume(workload)) return [];
    const server = serversIn(workload, change.after)
      .filter(hasKnownImage)
      .find((candidate) => !mayBeJoined(candidate, change.after));
    if (!server) return [];
    const service = objectsOfKind<Service>(change.after, 'Service').find((object) =>
      spreadsClientsOver(workload, object),
    );
    if (!service) return [];
    const { name } = server.database;
    const message = `The ${replicas} replicas are unrelated databases, because nothing sets up replication between their ${name} servers. The Service ${nameOf(service)} sends each connection to any of them, so each has only some of the rows.`;
    const how = `Run one replica. For a replicated ${name}, use an operator or a chart that sets up replication. If several replicas already have rows, take a dump of each first.`;
    return [{ severity: 'warning', object: workload.object, message, steps: [{ how }] }];
  });

/** `pvc-shared` reports that. */
const sharesVolume = ({ disks }: Workload) =>
  disks.length > 0 && disks.every(({ template }) => !template);

/** The clients of a headless Service can choose a member by its name, as those of shards do. */
function spreadsClientsOver({ namespace, labels }: Workload, service: Service): boolean {
  const { clusterIP, type, selector = {} } = service.spec ?? {};
  const wanted = Object.entries(selector);
  if (namespaceOf(service) !== namespace || clusterIP === 'None' || type === 'ExternalName')
    return false;
  return wanted.length > 0 && wanted.every(([key, value]) => labels[key] === value);
}

const SETTINGS_MOUNT = /initdb|conf|\.cnf|^\/etc\/(my|postgres)/;

/** True unless the manifests show everything that the servers do at their start. */
function mayBeJoined(server: DatabaseContainer, application: Application): boolean {
  const { container, workload, database } = server;
  const { joinedBy, byVariables } = database.members?.standalone ?? {};
  if (!joinedBy || !isDockerOfficial(container.image)) return true;
  if (container.command || container.lifecycle?.postStart || !startsServerDirectly(server))
    return true;
  const { containers = [], initContainers = [], volumes = [] } = workload.pod;
  const others = [...containers, ...initContainers].filter((other) => other !== container);
  if (!others.every(isBystander) || isManaged(workload.object)) return true;
  const hasUnreadFiles = (container.volumeMounts ?? []).some(({ name, mountPath }) => {
    const source = volumes.find((volume) => volume.name === name)?.configMap?.name;
    const isRead = objectInNamespaceOf(application, workload, ['ConfigMap', source]);
    return SETTINGS_MOUNT.test(mountPath) && !isRead;
  });
  const hidden = hiddenVariablesOf(server);
  if (hasUnreadFiles || (byVariables && !hidden)) return true;
  const jobs = objectsOfKind(application, 'Job').map((job: AnySet) => jsonText(job.spec ?? {}));
  return [settingsText(server), ...(hidden ?? []), ...jobs].some((text) => joinedBy.test(text));
}

/** An exporter of metrics, or a container that only sets the owner of the volume. */
const isBystander = ({ image = '', command = [], args = [] }: Container) =>
  image.includes('exporter') ||
  /^((\S*\/)?(ba)?sh -c )?(chown|chmod|rm) [^;&|\n]*$/.test([...command, ...args].join(' ').trim());

function isManaged({ metadata, spec }: AnySet): boolean {
  return Boolean(metadata.ownerReferences?.length || spec?.hooks || spec?.overrides?.length);
}
