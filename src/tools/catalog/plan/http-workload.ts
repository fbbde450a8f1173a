// Describes an HTTP workload as data. Such descriptions come from the catalog and from the options
// file of `ordinal check`.

/** `$ID`, `$USER` and `$PASSWORD` are replaced in the path, the body and the headers. */
export interface HttpStep {
  /** A method and a path, such as `PUT /items/$ID`. */
  readonly request: string;
  readonly body?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** The status codes that mean success. Default: 200 to 299. */
  readonly status?: readonly number[];
}

export interface HttpWorkload {
  /** These requests create the table or folder, and are repeated after each failed write. */
  readonly prepare?: readonly HttpStep[];
  /** The request that writes an ID. A successful response acknowledges the write. */
  readonly write: HttpStep;
  /** A request that makes recent writes visible before each read. Its status is ignored. */
  readonly refresh?: HttpStep;
  /**
   * The request that lists the stored IDs. The status 404 means that there are none. A `Link`
   * header to a next page is followed.
   */
  readonly read: HttpStep;
  /** A regular expression that finds the IDs in the answer, in its first group if it has one. */
  readonly ids?: string;
  /**
   * Headers for every request. Unless the workload uses `$PASSWORD` somewhere, basic authentication
   * is used.
   */
  readonly headers?: Readonly<Record<string, string>>;
  /** Matches an answer that rejects the login with a status other than 401 or 403. */
  readonly denied?: string;
  /** The servers do not replicate: each has only its own data. */
  readonly isStandalone?: true;
}
