// Linux system call numbers and constants. Only calls that every architecture has are used, and
// nothing newer than Linux 5.4 may be required.

/** Name → number on x64 and arm64. */
const NUMBERS = {
  bind: [49, 200],
  capget: [125, 90],
  capset: [126, 91],
  chdir: [80, 49],
  clone: [56, 220],
  close: [3, 57],
  dup3: [292, 24],
  execve: [59, 221],
  exit_group: [231, 94],
  fchdir: [81, 50],
  close_range: [436, 436],
  fchown: [93, 55],
  fcntl: [72, 25],
  ioctl: [16, 29],
  kill: [62, 129],
  mkdirat: [258, 34],
  mknodat: [259, 33],
  mmap: [9, 222],
  mount: [165, 40],
  mount_setattr: [442, 442],
  move_mount: [429, 429],
  open_tree: [428, 428],
  openat: [257, 56],
  pipe2: [293, 59],
  pivot_root: [155, 41],
  prctl: [157, 167],
  prlimit64: [302, 261],
  read: [0, 63],
  rt_sigaction: [13, 134],
  setfsgid: [123, 152],
  setfsuid: [122, 151],
  setgroups: [116, 159],
  sethostname: [170, 161],
  setns: [308, 268],
  setresgid: [119, 149],
  setresuid: [117, 147],
  setsid: [112, 157],
  socket: [41, 198],
  umask: [95, 166],
  umount2: [166, 39],
  unlinkat: [263, 35],
  unshare: [272, 97],
  wait4: [61, 260],
  write: [1, 64],
} as const;

export type CallName = keyof typeof NUMBERS;

const COLUMNS: Partial<Record<NodeJS.Architecture, 0 | 1>> = { x64: 0, arm64: 1 };

export function callNumber(name: CallName, architecture: NodeJS.Architecture): number {
  return NUMBERS[name][COLUMNS[architecture] ?? 0];
}

/** These constants are the same on both architectures, and are named as in the kernel's headers. */
export const AT_FDCWD = -100;
export const OPEN = {
  RDONLY: 0,
  WRONLY: 1,
  RDWR: 2,
  CREAT: 0o100,
  NOCTTY: 0o400,
  APPEND: 0o2000,
  NONBLOCK: 0o4000,
  CLOEXEC: 0o2_000_000,
} as const;
export const PROTECT = { READ: 1, WRITE: 2 } as const;
export const MAP = { PRIVATE: 2, FIXED: 0x10, ANONYMOUS: 0x20 } as const;
export const S_IFIFO = 0o010_000;
export const S_IFBLK = 0o060_000;
export const SIGINT = 2;
export const SIGQUIT = 3;
export const SIGKILL = 9;
export const SIGCHLD = 17;
export const CLONE = {
  VM: 0x100,
  FILES: 0x400,
  VFORK: 0x4000,
  PARENT: 0x8000,
  NEWNS: 0x2_0000,
  NEWCGROUP: 0x200_0000,
  NEWUTS: 0x400_0000,
  NEWIPC: 0x800_0000,
  NEWUSER: 0x1000_0000,
  NEWPID: 0x2000_0000,
  NEWNET: 0x4000_0000,
} as const;
export const MOUNT = {
  RDONLY: 1,
  NOSUID: 2,
  NODEV: 4,
  NOEXEC: 8,
  REMOUNT: 32,
  NOATIME: 1024,
  NODIRATIME: 2048,
  BIND: 4096,
  REC: 16_384,
  PRIVATE: 1 << 18,
  SLAVE: 1 << 19,
  SHARED: 1 << 20,
  RELATIME: 1 << 21,
} as const;
export const OPEN_TREE = { CLONE: 1, RECURSIVE: 0x8000 } as const;
export const MOVE_MOUNT_F_EMPTY_PATH = 4;
export const MOUNT_ATTR_IDMAP = 0x10_0000;
export const AT_EMPTY_PATH = 0x1000;
export const AT_RECURSIVE = 0x8000;
export const MNT_DETACH = 2;
export const AT_REMOVEDIR = 0x200;
export const PRCTL = {
  SET_PDEATHSIG: 1,
  SET_SECCOMP: 22,
  CAPBSET_DROP: 24,
  SET_NO_NEW_PRIVS: 38,
} as const;
export const SECCOMP_MODE_FILTER = 2;
export const CLOSE_RANGE_CLOEXEC = 4;
export const F_SETFD = 2;
export const FD_CLOEXEC = 1;
export const RLIMIT_NOFILE = 7;
export const TERMINAL = {
  TIOCSCTTY: 0x540e,
  TIOCSWINSZ: 0x5414,
  TIOCSPTLCK: 0x4004_5431,
  TIOCGPTPEER: 0x5441,
} as const;
