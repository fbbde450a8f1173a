// The volumes that the images of Bitnami and Percona declare for data. They go by the image's name,
// because Bitnami's `postgresql` declares one, and its `postgresql-repmgr` does not.

export interface VendorVolume {
  readonly family: 'Bitnami' | 'Percona';
  /** Matches the last part of the image's name. */
  readonly image: RegExp;
  readonly path: string;
  /** The repository on GitHub, and the Dockerfiles that show it. */
  readonly source: readonly [repository: string, file: string];
}

export const bitnamiVolume = (name: string, version: string, path: string): VendorVolume => ({
  family: 'Bitnami',
  image: new RegExp(`^${name}$`),
  path,
  source: ['bitnami/containers', `bitnami/${name}/${version}/debian-12/Dockerfile`],
});

export const perconaVolume = (image: RegExp, folder: string, path: string): VendorVolume => ({
  family: 'Percona',
  image,
  path,
  source: ['percona/percona-docker', `${folder}/Dockerfile`],
});
