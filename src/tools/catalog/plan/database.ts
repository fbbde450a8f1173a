// What the catalog can know about a database. An entry is data, without logic.
import type { HttpWorkload } from './http-workload.ts';
import type { Operator } from './operator.ts';
import type { PeerFacts } from './peers.ts';
import type { VendorVolume } from './vendor-volumes.ts';
import type { WorkloadName } from './workload-names.ts';

export interface Database {
  readonly name: string;
  /** Matches the last part of the name of its images, such as `postgres`. */
  readonly image?: RegExp;
  /** Matches the tags under which the same repository publishes another program. */
  readonly otherTags?: RegExp;
  /** Matches `OWNER/NAME`, for images whose name alone says too little. */
  readonly repository?: RegExp;
  /**
   * Matches `OWNER/NAME` of the images from the database's makers, and of images built on those.
   * Docker's official images, and images whose owner and name are equal, need no pattern.
   */
  readonly official?: RegExp;
  /** Matches a command that starts the server, if that of its protocol does not. */
  readonly command?: RegExp;
  /** Matches the names of its clients, unless they end in `-cli`, `-client` or `-backup`. */
  readonly clients?: RegExp;
  /** Matches a command that starts a server which stores none of its data, such as a router. */
  readonly otherRole?: RegExp;
  /** Matches the programs and images that export its data. */
  readonly dumpedBy?: RegExp;
  readonly peers: PeerFacts;
  /** A `log` is that of a message broker, whose members have copies of each other's data. */
  readonly category?: 'cache' | 'log';
  /** It never overwrites a file, as in an object store, so a copy needs no stop. */
  readonly writesFilesOnce?: true;
  readonly versions?: VersionRules;
  readonly files?: DataFileLayout;
  readonly backends?: StorageBackends;
  readonly members?: MembershipRules;
  /** Why the server may outlast its grace period, and what helps. */
  readonly shutdown?: string;
  /**
   * Matches the log line of a server that waits for its clients after SIGTERM. SIGINT ends that
   * wait.
   */
  readonly awaitsClients?: RegExp;
  /** The log lines of a server that has received SIGTERM and decided to keep running. */
  readonly stopRefusals?: readonly { readonly sign: RegExp; readonly advice: string }[];
  /** Matches the log line of a server that starts after an unclean shutdown. */
  readonly crashRecovery?: RegExp;
  /**
   * Matches the log of a member that runs recovery on files which it has copied from a running
   * peer.
   */
  readonly copiedFiles?: RegExp;
  /** How `ordinal check` writes to it. */
  readonly protocol?: Protocol;
  readonly logSigns?: readonly LogPattern[];
  /** What usually fills its volume, and the files that must not be deleted to get space. */
  readonly space?: { readonly filledBy: string; readonly neverDelete: string };
  /** The operators whose behaviour is known. */
  readonly operators?: readonly Operator[];
  /** Matches `KIND.GROUP` of the custom resources of other operators. */
  readonly otherKinds?: RegExp;
  /** The database reads its password at each start instead of storing it. */
  readonly forgetsPassword?: true;
  /** The database is often a cache, whose files need not last. */
  readonly mayBeCache?: true;
  /**
   * Redis and its relatives: the server may write its first file when it stops, and reads only the
   * configuration file that its command names.
   */
  readonly savesOnStop?: true;
  /** The names of the images whose entry point starts the server without `exec`. */
  readonly startsWithoutExec?: RegExp;
  /**
   * The ways in which the database writes its data to files. If all of them are turned off, it
   * stores nothing.
   */
  readonly persistence?: { readonly ways: readonly PersistenceOption[]; readonly advice: string };
  /** An application that migrates its data when it starts, on a PVC or in another database. */
  readonly application?: 'with-pvc' | 'with-database';
}

export interface VersionRules {
  /**
   * Patterns that capture the version from `NAME:TAG`. The first match is used. By default, the
   * version is at the start of the tag.
   */
  readonly patterns?: readonly RegExp[];
  /**
   * How many leading numbers of a version identify its release series. The data files are
   * compatible within a series.
   */
  readonly digits: 1 | 2;
  /** Below this major version, a release series is identified by one more number than `digits`. */
  readonly longerBefore?: number;
  /** From this version on, a release series is identified by one more number than `digits`. */
  readonly longerFrom?: string;
  /**
   * Which later release series can open a series' data files: `none`, only the next one after a
   * preparation (`prepared`), only the `next` one, or `any`. An earlier series never can.
   */
  readonly opens: 'none' | 'prepared' | 'next' | 'any';
  /** A later version even loads the files of a server that has not shut down, as in a snapshot. */
  readonly opensAfterCrash?: true;
  /**
   * The release series that an upgrade cannot skip, in order, if they are not simply consecutive
   * numbers. An upgrade to a series beyond this list and beyond `latest` gets a warning, because
   * unknown series may lie in between.
   */
  readonly series?: readonly string[];
  /** Maps a major version to the oldest version whose files it can open. */
  readonly oldestOpened?: Readonly<Record<number, string>>;
  /** The versions within a series that have changed the format of the files. */
  readonly formats?: readonly string[];
  /**
   * The database refuses files that a later version has written. The value is how many numbers of
   * the versions are compared.
   */
  readonly refusesLater?: 2 | 3;
  /** Like `refusesLater`, where the refusal depends on the release or on the state of the data. */
  readonly mayRefuseLater?: 2 | 3;
  /** The tag `latest` stands for this version or a later one. */
  readonly latest?: string;
  /** Like `latest`, for other tags that follow the releases, such as `lts`. */
  readonly floating?: Readonly<Record<string, string>>;
  /** Maps the name of another database to its newest version whose files this database can open. */
  readonly opensFilesOf?: Readonly<Record<string, string>>;
  /** Matches a command, an image or a variable that converts the files before the server starts. */
  readonly converter?: RegExp;
  /** In the log of a server that refuses its files, captures the version that has written them. */
  readonly ofData?: RegExp;
  /** The oldest version whose files the converter accepts. */
  readonly oldestConverted?: string;
  readonly advice: string;
}

/** Who has built an image. The families differ in their directories, users and variables. */
export type ImageFamily =
  | 'official'
  | 'Docker Hardened'
  | 'Bitnami'
  | 'Red Hat'
  | 'Percona'
  | 'Spilo'
  | 'Crunchy Data';

/** A function gets the major version, or 0 if that is unknown. Some versions have no such path. */
type PathByVersion = string | ((major: number) => string | undefined);

export interface DataFileLayout {
  /** Where the images keep the files unless a setting moves them. */
  readonly directories?: Partial<Record<ImageFamily, PathByVersion>>;
  /** For each of the `directories`, the repository on GitHub and the file that show it. */
  readonly sources?: Partial<Record<ImageFamily, readonly [repository: string, file: string]>>;
  /** The volume that the official image declares for the data files. */
  readonly volume?: PathByVersion;
  readonly vendorVolumes?: readonly VendorVolume[];
  /** The official image does not start as root, so it cannot take over a directory of root. */
  readonly startsAsUser?: true;
  /** The other volumes that it declares for data. */
  readonly otherVolumes?: readonly string[];
  /** The default of a server whose settings give it another role. Bitnami's scripts ignore it. */
  readonly inOtherRole?: { readonly when: RegExp; readonly directory: string };
  /** The query with which a running server shows its data directory. */
  readonly query?: string;
  /**
   * The subdirectories that have all the data, each with its content. Volumes may be mounted at
   * them instead of at the data directory.
   */
  readonly subdirectories?: Readonly<Record<string, string>>;
  /** The configuration file that the official image's own command names. */
  readonly defaultConfig?: string;
  /**
   * Shell patterns for the names of files that the server writes when it starts or saves its data.
   */
  readonly names?: readonly string[];
  /** The server writes files when it first starts, even if it never gets any data. */
  readonly alwaysWrites?: true;
  /** The variable that moves them. */
  readonly variable?: string;
  /**
   * Matches the name of the option that sets the data directory, on a command line or in a
   * configuration file.
   */
  readonly option?: RegExp;
  /** Essential files that a variable or an option can move out of the data directory. */
  readonly further?: readonly FurtherFiles[];
  /**
   * Matches the settings of members that store no data, such as members that only route requests.
   */
  readonly noneIf?: RegExp;
  /** The user that owns the files of Docker's official image, and of its Alpine variant. */
  readonly owner?: { readonly user: number; readonly onAlpine?: number };
  /**
   * The database refuses to start if another user owns its files, or if its data directory is
   * group-writable.
   */
  readonly mustOwn?: true;
  /**
   * By image family: why other families cannot use its files, and the setting with which they can.
   */
  readonly boundTo?: Partial<
    Record<ImageFamily, { readonly why: string; readonly unless: RegExp }>
  >;
  /** What happens to the files when the C library changes between glibc and Alpine's musl. */
  readonly onOtherLibc?: string;
  /**
   * The setting that makes the database refuse a truncated file instead of dropping the incomplete
   * end.
   */
  readonly strictLoading?: string;
}

export interface FurtherFiles {
  readonly content: string;
  readonly setting: RegExp;
  /** Shell patterns for their names. */
  readonly names?: readonly string[];
  /**
   * Patterns for the entries of the data directory at which a link or a mount separates them from
   * other data.
   */
  readonly separatedAt?: readonly string[];
  /** Their directory in the file that the official entrypoint writes, unless that file exists. */
  readonly generated?: { readonly directory: string; readonly file: string };
}

/** The storage backends of a server. No backend can read the data of another. */
export interface StorageBackends {
  /** Captures the name of the backend in the configuration. It has the flag `g`. */
  readonly setting: RegExp;
  /** Captures the directory of a backend that keeps files. It has the flag `g`. */
  readonly directory: RegExp;
  /** The backend that keeps nothing. */
  readonly inMemory: string;
  /** Matches a command or a configuration that copies the data to another backend. */
  readonly migration: RegExp;
  readonly advice: string;
}

export interface PersistenceOption {
  /** The option's name in a configuration file, and after `--` on a command line. */
  readonly option: string;
  /** Matches the option value that disables it. */
  readonly off: RegExp;
  /** Matches the name of a variable with which the start script of some images sets it. */
  readonly variable?: RegExp;
  /** Whether the official image disables it by default. */
  readonly isOffByDefault?: true;
  /** Each write reaches the files at once, and not only with the next periodic save. */
  readonly isContinuous?: true;
}

export interface MembershipRules {
  /**
   * The database needs a majority of the members in its stored membership. If this is a pattern,
   * only the members of sets whose settings match it vote.
   */
  readonly quorum?: true | RegExp;
  /** Each member has a part of the data. */
  readonly isSharded?: true;
  /**
   * The servers of Docker's official image know nothing of each other, unless a setting matches
   * `joinedBy`. With `byVariables`, the image's variables alone can join them.
   */
  readonly standalone?: { readonly joinedBy: RegExp; readonly byVariables?: true };
  /** How a member leaves properly. */
  readonly advice: string;
}

export interface Protocol {
  readonly name: WorkloadName;
  /** The usual ports for clients. The first is the default. */
  readonly ports: readonly [number, ...number[]];
  /** Unrelated programs use the same port, so it does not identify a server. */
  readonly hasCommonPort?: true;
  /** Every command takes an unknown image with this port for a server, and not only `check`. */
  readonly isKnownByPort?: true;
  readonly portName: RegExp;
  /** Matches a command that starts a server. */
  readonly command?: RegExp;
  /** Matches `NAME:TAG` of the database's images that do not speak this protocol. */
  readonly notIn?: RegExp;
  /** Matches the path at which only such a server mounts its volume. */
  readonly dataPath?: RegExp;
  /** Matches the name of a variable or an option that sets the port for clients. */
  readonly portSetting?: RegExp;
  /**
   * The user names to try when a password comes without one. The empty name means logging in
   * without a user.
   */
  readonly users: readonly string[];
  /**
   * Matches the name of a setting that holds the password, although the name does not suggest that.
   */
  readonly passwordSetting?: RegExp;
  /**
   * The server always requires a password for writes, and only a setting that matches
   * `passwordSetting` can hold it.
   */
  readonly needsPassword?: true;
  /** The login of a server that was not configured. */
  readonly defaultLogin?: { readonly user: string; readonly password?: string };
  /** Every member accepts writes and passes them on to the leader. */
  readonly forwardsWrites?: true;
  /** The settings with which a server syncs each write before it acknowledges it. */
  readonly syncSettings?: string;
  /** Advice for a server that has no such settings. */
  readonly neverSyncs?: string;
  /**
   * The members of a cluster replicate only some tables, and the table that `ordinal check` writes
   * is not among them.
   */
  readonly hasLocalTables?: true;
  readonly http?: HttpWorkload;
}

/** A message in the log of a server that does not start or serve. */
export interface LogPattern {
  readonly sign: RegExp;
  readonly cause: 'version' | 'owner' | 'mode' | 'quorum' | 'membership' | 'quota' | 'damage';
  /** Matches a later line which shows that the trouble has passed, as in a healthy start. */
  readonly endedBy?: RegExp;
  /** Absent: the usual advice for the cause. */
  readonly advice?: string;
  /** In `ordinal check`, the cause is only possible after one of these faults. */
  readonly after?: readonly string[];
}
