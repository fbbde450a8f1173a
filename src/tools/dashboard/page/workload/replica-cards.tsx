// The row of replica cards. Each shows an ordinal, its current pod, its disk usage and what it
// waits for.
import type { ComponentChild } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { MemberView } from '../../protocol.ts';
import { VolumeUsageBar, StatusBadge } from '../parts/marks.tsx';

interface Props {
  readonly members: readonly MemberView[];
  readonly chosen?: string | undefined;
  readonly onChoose: (name: string) => void;
}

const awaited = ({ waits }: MemberView) => waits.find(({ waitsFor }) => waitsFor)?.waitsFor;

export function ReplicaCards({ members, chosen, onChoose }: Props) {
  const row = useRef<HTMLUListElement>(null);
  const [arrows, setArrows] = useState('');
  useLayoutEffect(() => {
    const draw = () => setArrows(arrowsOf(members, [...(row.current?.children ?? [])]));
    draw();
    addEventListener('resize', draw);
    return () => removeEventListener('resize', draw);
  }, [members]);
  if (members.length === 0) return <p class="soft">It has no members.</p>;
  return (
    <div class="mailboxes">
      <svg class="arrows" aria-hidden="true">
        <path d={arrows} />
      </svg>
      <ul ref={row} aria-label="Members">
        {members.map((member) => (
          <ReplicaCard
            key={member.name}
            {...{ member, onChoose }}
            isChosen={member.name === chosen}
          />
        ))}
      </ul>
    </div>
  );
}

/** Draws arrows above the cards, from each waiting member to the member that it waits for. */
function arrowsOf(members: readonly MemberView[], boxes: readonly Element[]): string {
  const topOf = (at: number, share: number) => {
    const { offsetLeft, offsetTop, offsetWidth } = boxes[at] as HTMLElement;
    return [offsetLeft + share * offsetWidth, offsetTop] as const;
  };
  const paths = members.map((member, at) => {
    const other = members.findIndex(({ name }) => name === awaited(member));
    if (other < 0 || other === at) return '';
    const [x, y] = topOf(at, other < at ? 0.25 : 0.75);
    const [toX, toY] = topOf(other, 0.5);
    const head = `M${toX - 4},${toY - 7}L${toX},${toY - 1}L${toX + 4},${toY - 7}`;
    const bend = Math.sign(toX - x) * 8;
    const way = `V${y - 10}q0,-8 ${bend},-8H${toX - bend}q${bend},0 ${bend},8V${toY - 1}`;
    return y === toY ? `M${x},${y}${way}${head}` : '';
  });
  return paths.join('');
}

function ReplicaCard(props: { member: MemberView; isChosen: boolean } & Pick<Props, 'onChoose'>) {
  const { member, isChosen, onChoose } = props;
  const { name, ordinal, tone, state, role, revision, node, address, restarts, claims, turn } =
    member;
  const facts: [string, ComponentChild][] = [
    ['role', role],
    [
      'revision',
      revision && <span class={`rev ${revision.isNew ? 'new' : 'old'}`}>{revision.label}</span>,
    ],
    ['cluster', member.cluster],
    ['node', node],
    ['address', address],
    ['restarts', restarts > 0 && restarts],
  ];
  const other = awaited(member);
  const caption = [turn, other && other !== name && `waits for ${other}`].filter(Boolean);
  return (
    <li>
      <button
        class={`box ${tone}`}
        aria-expanded={isChosen}
        onClick={() => onChoose(name)}
        data-stop
      >
        <span class="plate">
          {ordinal !== undefined && <span class="number">{ordinal}</span>}
          <StatusBadge tone={tone}>{state}</StatusBadge>
        </span>
        <b class="name" title={name}>
          {name}
        </b>
        {member.dnsName && (
          <span class="soft dns-name" title="Its DNS name in the cluster">
            {member.dnsName}
          </span>
        )}
        <span class="facts">
          {facts.flatMap(([label, value]) =>
            value ? [<span key={label}>{label}</span>, <span key={`${label}.`}>{value}</span>] : [],
          )}
        </span>
        {claims.map((claim) => (
          <span key={claim.name} class="claim">
            <span class="soft name">{claim.name}</span>
            <VolumeUsageBar claim={claim} />
          </span>
        ))}
      </button>
      <span class={`turn ${turn === 'now' ? 'wait' : ''}`}>{caption.join(' · ')}</span>
    </li>
  );
}
