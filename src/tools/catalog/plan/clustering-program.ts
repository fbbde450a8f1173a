// What the catalog can know about a program that joins the servers of a database into a cluster.
import type { Database } from './database.ts';
import type { PeerFacts } from './peers.ts';

export interface ClusteringProgram {
  readonly name: string;
  /** The database that it was written for. It also serves those with the same protocol. */
  readonly database: Database;
  /** Matches its images, with their registry and their tag. */
  readonly image?: RegExp;
  /** Matches the names of its executables. They count only where a shell expects a command. */
  readonly executable?: RegExp;
  /** Matches the other commands that start it. */
  readonly command?: RegExp;
  /** Matches `NAME=VALUE` of a variable that only its own containers have. */
  readonly variable?: RegExp;
  readonly setting?: {
    /** Matches one of its settings, in a command, a variable or a file. */
    readonly sign: RegExp;
    /** A file counts only in a container whose name, image or command matches this. */
    readonly readBy: RegExp;
    /** Matches the setting that turns the others off. */
    readonly off?: RegExp;
  };
  readonly peers: PeerFacts;
  /** Why members that run it have to reach each other. */
  readonly clause: string;
  /** It starts and configures the server, and records the leader outside the volumes. */
  readonly managesServer?: true;
  readonly watcher?: WatcherFacts;
}

/** For a program that is a process of its own, and watches over servers from any pod. */
interface WatcherFacts {
  readonly port: number;
  readonly portName: RegExp;
  /** Matches the path of its configuration file. */
  readonly file: RegExp;
  /** Matches a command that starts a server with data, and not this program. */
  readonly startsServer: RegExp;
  /** Matches the settings of a server that asks it for the primary. */
  readonly askedBy: RegExp;
  /** Like `askedBy`, but enough only if the settings also name a member. */
  readonly mentionedBy: RegExp;
  /** Why such servers have to reach each other. */
  readonly clause: string;
}
