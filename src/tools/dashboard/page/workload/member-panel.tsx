// The panel of the selected member: its wait reasons, and the actions for it and its volumes.
import type { MemberView, Ref, WorkloadView } from '../../protocol.ts';
import { linkTo, refOf, routeOf, withDetails } from '../navigation.ts';
import { ActionButton } from '../parts/action-dialog.tsx';
import { ClaimButtons } from '../parts/claim-buttons.tsx';
import { ForwardButton } from '../parts/forwards.tsx';
import { Reason } from '../parts/reasons.tsx';

export function MemberPanel({ view, member }: { view: WorkloadView; member: MemberView }) {
  const { namespace } = view;
  const { name, hasPod, cluster, claims, node, waits } = member;
  const breaker = (target: Ref, how: string, verb: string) => (
    <BreakButton {...{ target, how, verb, member }} />
  );
  const nodeRef = { kind: 'Node', namespace: '', name: node ?? '' };
  const isNodeBroken = member.broken.some(({ kind }) => kind === 'Node');
  return (
    <section class="card stack" aria-label={`Member ${name}`}>
      {!hasPod && claims.length === 0 && (
        <p>
          {cluster
            ? `${name} belongs to the cluster ${cluster}, and has no pod here.`
            : `${name} has neither a pod nor a volume.`}
        </p>
      )}
      {hasPod && (
        <div class="tools part" role="group" aria-label={name}>
          <b>{name}</b>
          <PodButtons view={view} member={member} />
          {breaker({ kind: 'Pod', namespace, name }, 'freeze', 'Freeze')}
          {breaker({ kind: 'Pod', namespace, name }, 'kill', 'Kill')}
        </div>
      )}
      {claims.map((claim) => (
        <div key={claim.name} class="tools part" role="group" aria-label={claim.name}>
          <b>{claim.name}</b>
          <ClaimButtons claim={claim} namespace={namespace} />
          {breaker(
            { kind: 'PersistentVolumeClaim', namespace, name: claim.name },
            'full',
            'Fill up',
          )}
        </div>
      ))}
      {node && (
        <div class="tools part" role="group" aria-label={node}>
          <b>{node}</b>
          {breaker(nodeRef, 'cut', 'Cut off')}
          {!isNodeBroken && breaker(nodeRef, 'stop', 'Turn off')}
          {!isNodeBroken && breaker(nodeRef, 'power-loss', 'Power loss')}
        </div>
      )}
      {waits
        .filter(({ message }) => message !== view.waits[0]?.message)
        .map((wait) => (
          <Reason key={wait.message} wait={wait} target={refOf(view)} />
        ))}
    </section>
  );
}

function PodButtons({ view, member }: { view: WorkloadView; member: MemberView }) {
  const { name, claims, ports, containers } = member;
  const target = { kind: 'Pod', namespace: view.namespace, name };
  return (
    <>
      <a
        class="button"
        href={withDetails(linkTo(...routeOf(view), 'shell'), { shell: `${name}/${containers[0]}` })}
      >
        Open a shell
      </a>
      <ForwardButton target={target} port={ports[0]} />
      <ActionButton action={{ type: 'replace', target }} title={`Replace ${name}`} verb="Replace" />
      {view.isSet && claims.length > 0 && (
        <ActionButton
          action={{ type: 'renew', target }}
          title={`Replace ${name} and its volumes`}
          verb="Replace with empty volumes"
          confirm={name}
        />
      )}
    </>
  );
}

/** For a fault that is already injected, the button heals it. */
function BreakButton(props: { target: Ref; how: string; verb: string; member: MemberView }) {
  const { target, how, verb, member } = props;
  return member.broken.some(({ kind, name }) => kind === target.kind && name === target.name) ? (
    <ActionButton
      action={{ type: 'mend', target }}
      title={`Heal ${target.name}`}
      verb="Heal"
      isMain
    />
  ) : (
    <ActionButton
      action={{ type: 'break', target, value: how }}
      title={`Inject a fault into ${target.name}`}
      verb={verb}
    />
  );
}
