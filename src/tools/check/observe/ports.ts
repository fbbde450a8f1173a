// Substitutes for a missing readiness probe: a member has recovered when it listens on its ports
// again.
import type { Pod } from '../../../core/api/generated/types.ts';
import { matchesSelector } from '../../../core/api/meta/match-selector.ts';
import { nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { services } from '../../../core/api/resources.ts';
import { sleep, systemClock } from '../../../core/base/clock.ts';
import { connectToPod } from '../../../core/client/connect-to-pod.ts';
import { mainContainerOf } from '../plan/application-state.ts';
import { hasReadinessOrStartupProbe, targetsOf } from '../plan/layout.ts';
import type { Application } from './application.ts';

/**
 * How long a forwarded connection must stay open to count as accepted. Port forwarding opens it
 * first, and reports a refusal afterwards.
 */
const REFUSAL_MS = 250;

async function isListening({ cluster }: Application, pod: Pod, port: number): Promise<boolean> {
  const target = { namespace: namespaceOf(pod), pod: nameOf(pod), port };
  const stream = await connectToPod(cluster.connection, target).catch(() => undefined);
  if (!stream) return false;
  await sleep(systemClock, REFUSAL_MS);
  const isOpen = !stream.errored;
  stream.destroy();
  return isOpen;
}

/** Whether each server has opened one of its ports. Undefined if none of them declares a port. */
export async function areServersListening(application: Application): Promise<boolean | undefined> {
  const pods = targetsOf(await application.read()).flatMap(({ members }) => members);
  const tests = pods.flatMap(({ pod }) => {
    const { ports = [] } = mainContainerOf(pod) ?? {};
    const answers = ports.map(({ containerPort }) => isListening(application, pod, containerPort));
    return ports.length > 0 ? [Promise.all(answers).then((open) => open.includes(true))] : [];
  });
  return tests.length > 0 ? (await Promise.all(tests)).every(Boolean) : undefined;
}

/** Remembers the ports on which all members of a group without a probe listen now. */
export async function recordListeningPorts(application: Application): Promise<void> {
  const groups = targetsOf(await application.read()).filter(({ members }) =>
    members.some(({ pod }) => !hasReadinessOrStartupProbe(pod)),
  );
  const own = groups.length > 0 ? await application.list(services) : [];
  for (const { object, podSpec, labels, members } of groups) {
    const served = own
      .filter(
        ({ spec }) => spec?.selector && matchesSelector({ matchLabels: spec.selector }, labels),
      )
      .flatMap(({ spec }) => spec?.ports ?? [])
      .map(({ targetPort, port }) => targetPort ?? port);
    const declared = podSpec.containers.flatMap(({ ports = [] }) =>
      ports.map((port) => port.containerPort),
    );
    const known = application.installation.ports.get(object) ?? new Set();
    application.installation.ports.set(object, known);
    const learn = async (port: number) => {
      const answers = await Promise.all(
        members.map(({ pod }) => isListening(application, pod, port)),
      );
      if (answers.every(Boolean)) known.add(port);
    };
    const candidates = new Set([...declared, ...served].filter((port) => typeof port === 'number'));
    await Promise.all([...candidates].filter((port) => !known.has(port)).map(learn));
  }
}

/** The members that do not listen on one of the remembered ports. */
export async function membersNotListening(application: Application): Promise<string[]> {
  const { ports } = application.installation;
  if ([...ports.values()].every(({ size }) => size === 0)) return [];
  const tests = (await application.read()).groups.flatMap(({ object, members }) =>
    members.flatMap(({ name, pod }) =>
      [...(ports.get(object) ?? [])].map(async (port) =>
        (await isListening(application, pod, port)) ? [] : [name],
      ),
    ),
  );
  return [...new Set((await Promise.all(tests)).flat())];
}
