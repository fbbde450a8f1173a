// Seccomp filters for containers, in classic BPF. Unprivileged containers cannot create device
// nodes, which would give access to the host.
import type { SyscallList } from '../calls/call-list.ts';
import { PRCTL, SECCOMP_MODE_FILTER } from '../calls/linux-calls.ts';

/** `RuntimeDefault` also blocks what the default profile of other runtimes blocks. */
export type SeccompProfile = 'Unconfined' | 'RuntimeDefault';

/** Offsets in `struct seccomp_data`. */
const DATA = { number: 0, architecture: 4, argument: (index: number) => 16 + 8 * index } as const;
const ALLOW = 0x7fff_0000;
const REFUSE = 0x0005_0001; // with EPERM
const UNKNOWN = 0x0005_0026; // with ENOSYS, so that libc falls back
const LOAD = 0x20;
const AND = 0x54;
const EQUAL = 0x15;
const RETURN = 0x06;
const FILE_TYPE = 0o170_000;
const BLOCK_DEVICE = 0o060_000;
const CHARACTER_DEVICE = 0o020_000;
/** CLONE_NEW* */
const NEW_NAMESPACES = 0x7e02_0000;

interface Refusals {
  /** AUDIT_ARCH_* */
  readonly architecture: number;
  /** The system call number and the index of its mode argument. */
  readonly deviceCalls: readonly (readonly [call: number, mode: number])[];
  /** Calls that the default profile blocks without the matching capability. */
  readonly privilegedCalls: readonly number[];
  readonly clone: number | undefined;
  readonly clone3: number | undefined;
}

// In this order: acct, add_key, bpf, clock_adjtime, clock_settime, delete_module, finit_module,
// fsconfig, fsmount, fsopen, fspick, init_module, io_uring_enter, io_uring_register,
// io_uring_setup, kcmp, kexec_file_load, kexec_load, keyctl, lookup_dcookie, mount, mount_setattr,
// move_mount, open_by_handle_at, open_tree, perf_event_open, pivot_root, quotactl, reboot,
// request_key, setns, settimeofday, swapoff, swapon, syslog, umount2, unshare, userfaultfd,
// vhangup.
const NATIVE: Partial<Record<NodeJS.Architecture, Refusals>> = {
  x64: {
    architecture: 0xc000_003e,
    deviceCalls: [
      [133, 1],
      [259, 2],
    ],
    privilegedCalls: [
      163, 248, 321, 305, 227, 176, 313, 431, 432, 430, 433, 175, 426, 427, 425, 312, 320, 246, 250,
      212, 165, 442, 429, 304, 428, 298, 155, 179, 169, 249, 308, 164, 168, 167, 103, 166, 272, 323,
      153,
    ],
    clone: 56,
    clone3: 435,
  },
  arm64: {
    architecture: 0xc000_00b7,
    deviceCalls: [[33, 2]],
    privilegedCalls: [
      89, 217, 280, 266, 112, 106, 273, 431, 432, 430, 433, 105, 426, 427, 425, 272, 294, 104, 219,
      18, 40, 442, 429, 265, 428, 241, 41, 60, 142, 218, 268, 170, 225, 224, 116, 39, 97, 282, 58,
    ],
    clone: 220,
    clone3: 435,
  },
};

/** The call numbers for 32-bit programs on the same machine. */
const COMPATIBLE: Partial<Record<NodeJS.Architecture, Refusals>> = {
  x64: {
    architecture: 0x4000_0003,
    deviceCalls: [
      [14, 1],
      [297, 2],
    ],
    privilegedCalls: [],
    clone: undefined,
    clone3: undefined,
  },
  arm64: {
    architecture: 0x4000_0028,
    deviceCalls: [
      [14, 1],
      [324, 2],
    ],
    privilegedCalls: [],
    clone: undefined,
    clone3: undefined,
  },
};

/** Loads the filter of `profile` for this process and its descendants. */
export function loadSeccompFilter(
  list: SyscallList,
  profile: SeccompProfile,
  architecture: NodeJS.Architecture = process.arch,
): void {
  const filter = seccompFilter(profile, architecture);
  const program = Buffer.alloc(16);
  program.writeUInt16LE(filter.length / INSTRUCTION_BYTES);
  program.writeBigUInt64LE(BigInt(list.bytes(filter)), 8);
  list.call('prctl', [PRCTL.SET_SECCOMP, SECCOMP_MODE_FILTER, list.bytes(program), 0, 0], {
    failure: 'cannot filter system calls',
  });
}

const INSTRUCTION_BYTES = 8;

type Instruction = readonly [code: number, ifTrue: number, ifFalse: number, value: number];

function seccompFilter(profile: SeccompProfile, architecture: NodeJS.Architecture): Buffer {
  const tables = [NATIVE[architecture], COMPATIBLE[architecture]].filter(
    (table) => table !== undefined,
  );
  const instructions = [
    ...tables.flatMap((table) => forArchitecture(table, profile)),
    // Reject any other architecture.
    [RETURN, 0, 0, REFUSE] as const,
  ];
  const bytes = Buffer.alloc(instructions.length * INSTRUCTION_BYTES);
  instructions.forEach(([code, ifTrue, ifFalse, value], index) => {
    const offset = index * INSTRUCTION_BYTES;
    bytes.writeUInt16LE(code, offset);
    bytes.writeUInt8(ifTrue, offset + 2);
    bytes.writeUInt8(ifFalse, offset + 3);
    bytes.writeUInt32LE(value, offset + 4);
  });
  return bytes;
}

function forArchitecture(refusals: Refusals, profile: SeccompProfile): Instruction[] {
  const body = [
    [LOAD, 0, 0, DATA.number],
    ...refusals.deviceCalls.flatMap(([call, mode]) => refuseDevices(call, mode)),
    ...(profile === 'RuntimeDefault' ? refusePrivileged(refusals) : []),
    [RETURN, 0, 0, ALLOW],
  ] as const satisfies readonly Instruction[];
  return [
    [LOAD, 0, 0, DATA.architecture],
    [EQUAL, 1, 0, refusals.architecture],
    // An unconditional jump has a longer range than a conditional one.
    [0x05, 0, 0, body.length],
    ...body,
  ];
}

/**
 * The filter instructions that refuse `call` if it would create a device node. They either return a
 * verdict, or continue with the call number still loaded.
 */
function refuseDevices(call: number, mode: number): Instruction[] {
  return [
    [EQUAL, 0, 6, call],
    [LOAD, 0, 0, DATA.argument(mode)],
    [AND, 0, 0, FILE_TYPE],
    [EQUAL, 1, 0, BLOCK_DEVICE],
    [EQUAL, 0, 1, CHARACTER_DEVICE],
    [RETURN, 0, 0, REFUSE],
    [RETURN, 0, 0, ALLOW],
  ];
}

function refusePrivileged({ privilegedCalls, clone, clone3 }: Refusals): Instruction[] {
  const refuse = (call: number, answer: number): Instruction[] => [
    [EQUAL, 0, 1, call],
    [RETURN, 0, 0, answer],
  ];
  return [
    ...privilegedCalls.flatMap((call) => refuse(call, REFUSE)),
    ...(clone3 === undefined ? [] : refuse(clone3, UNKNOWN)),
    ...(clone === undefined ? [] : refuseNamespaces(clone)),
  ];
}

function refuseNamespaces(clone: number): Instruction[] {
  return [
    [EQUAL, 0, 4, clone],
    [LOAD, 0, 0, DATA.argument(0)],
    [0x45, 0, 1, NEW_NAMESPACES], // any of these bits
    [RETURN, 0, 0, REFUSE],
    [RETURN, 0, 0, ALLOW],
  ];
}
