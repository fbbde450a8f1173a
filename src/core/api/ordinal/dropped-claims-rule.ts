// The rule of the admission policy that refuses an update which drops a claim template with data
// (OS-113). It sees neither overrides nor single PVCs, so the controller checks each member again
// (emptied-volumes.ts). The annotation that this rule suggests must satisfy that check too.
import { LAST_COPIED } from './any-set.ts';
import { ACCEPT_EMPTY, NO_VOLUME } from './emptied-volumes.ts';
import {
  all,
  each,
  entryOf,
  isNotNull,
  linesOf,
  listOf,
  mapOf,
  NEW,
  OLD,
  text,
  textOf,
  when,
  type Parts,
  bind,
} from './policy-expressions.ts';

const STATUS = mapOf('dyn(oldObject)', 'status');

const templatesOf = (spec: string) => listOf(spec, 'volumeClaimTemplates');
const namesOf = (templates: string) => `${templates}.map(t, ${textOf('t', 'metadata.name')})`;
const annotationOf = (object: string, key: string) =>
  entryOf(mapOf(`dyn(${object})`, 'metadata.annotations'), `'${key}'`);
const hasSource = (claim: string) =>
  `${isNotNull(claim, 'spec.dataSource')} || ${isNotNull(claim, 'spec.dataSourceRef')}`;

/** Each mount as a list of its volume's name and its folder, such as `['data', '/var/db/']`. */
function mountsOf({ pod }: Parts): string {
  const lines = (list: string, path: string) =>
    each(
      listOf('c', list),
      'm',
      `${textOf('m', 'name')} + ' /' + m.${path}.split('/').filter(s, s != '').map(s, s + '/').join('')`,
    );
  const ofContainer = all(lines('volumeMounts', 'mountPath'), lines('volumeDevices', 'devicePath'));
  const ofPod = ['initContainers', 'containers'].map((list) =>
    each(listOf(pod, list), 'c', ofContainer),
  );
  return `${linesOf(all(...ofPod))}.map(line, line.split(' ', 2))`;
}

/**
 * Without the list in the status, the templates that the members run with are assumed to have PVCs.
 */
const WITH_CLAIMS =
  `${isNotNull(STATUS, 'claimTemplatesWithPVCs')} ? ${listOf(STATUS, 'claimTemplatesWithPVCs')} : ` +
  `${isNotNull(STATUS, 'accepted')} ? ${namesOf(templatesOf(mapOf(STATUS, 'accepted.spec')))} : variables.oldNames`;

/** The volumes that are mounted in the place of the dropped template `d`. */
const IN_PLACE =
  'variables.newMounts.filter(m, m[0] == d || !(m in variables.oldMounts) && ' +
  'variables.oldMounts.exists(o, o[0] == d && o[1].startsWith(m[1]))).map(m, m[0])';

/** A chart may rename its only claim template and move the mount in the same edit. */
const SUCCESSORS =
  `size(${IN_PLACE}) > 0 || variables.oldNames.exists(n, n in variables.names) ? ${IN_PLACE} : ` +
  `size(variables.names) > 0 ? variables.names : ['${NO_VOLUME}']`;

/** True if the volume `n` may follow the dropped template `d`. */
const MAY_FOLLOW = [
  "(d + ':' + n) in variables.acceptedChanges",
  'n in variables.names && n in variables.withClaims',
  `${templatesOf(NEW.spec)}.exists(t, ${textOf('t', 'metadata.name')} == n && (${hasSource('t')}))`,
  `${listOf(NEW.pod, 'volumes')}.exists(v, v.name == n && (${hasSource(mapOf('v', 'ephemeral.volumeClaimTemplate'))}))`,
].join(' || ');

/** True if an ordinary volume names a PVC of the dropped template `d`. */
const IS_STILL_USED =
  `${listOf(NEW.pod, 'volumes')}.exists(v, variables.newMounts.exists(m, m[0] == v.name) && ` +
  `${textOf('v', 'persistentVolumeClaim.claimName')}.matches('^' + d + '-' + object.metadata.name + '-[0-9]+$'))`;

/** The home of a divided set has judged the edit that it writes to a copy. */
const IS_COPIED = `!(${annotationOf('object', LAST_COPIED)} in [dyn(''), ${annotationOf('oldObject', LAST_COPIED)}])`;

/** Each successor once, although several containers may mount it. */
const CHANGES = each('variables.volumeNames.filter(n, n in successors)', 'n', "d + ':' + n");

const VARIABLES = {
  names: namesOf(templatesOf(NEW.spec)),
  oldNames: namesOf(templatesOf(OLD.spec)),
  volumeNames: `variables.names + ${listOf(NEW.pod, 'volumes')}.map(v, v.name).filter(n, !(n in variables.names)) + ['${NO_VOLUME}']`,
  withClaims: WITH_CLAIMS,
  newMounts: mountsOf(NEW),
  oldMounts: mountsOf(OLD),
  acceptedChanges: `${annotationOf('object', ACCEPT_EMPTY)}.findAll('[^,[:space:]]+')`,
  dropped: `variables.oldNames.filter(d, !(d in variables.names) && d in variables.withClaims && !${IS_STILL_USED})`,
  losses: linesOf(
    each(
      'variables.dropped',
      'd',
      bind('successors', SUCCESSORS, when(`!successors.exists(n, ${MAY_FOLLOW})`, CHANGES)),
    ),
  ),
};

const LOST = `variables.dropped.filter(d, variables.losses.exists(l, l.startsWith(d + ':'))).join('" and "')`;

export const DROPPED_CLAIMS_RULE = {
  variables: Object.entries(VARIABLES).map(([name, value]) => ({
    name,
    expression: `dyn(${value})`,
  })),
  validation: {
    expression: `size(variables.losses) == 0 || ${IS_COPIED}`,
    messageExpression: text(
      `spec.volumeClaimTemplates: Forbidden: the members would restart without the data of claim template "<<${LOST}>>". ` +
        'To keep the data, keep that claim template under its name. If you have just created PVCs for a new claim template, apply again. ' +
        `To start the members without the data, give the set the annotation ${ACCEPT_EMPTY}=<<(variables.acceptedChanges + variables.losses).join(',')>>; the old PVCs are then kept`,
    ),
    message:
      'spec.volumeClaimTemplates: Forbidden: the update drops a claim template that has data',
  },
};
