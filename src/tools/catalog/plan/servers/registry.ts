// Distribution, which is the reference server of the OCI registry protocol.
import type { Database } from '../database.ts';

export const REGISTRY: Database = {
  name: 'Distribution',
  repository: /^(library|distribution)\/(registry|distribution)$|\/docker-registry$/,
  protocol: {
    name: 'registry',
    ports: [5000],
    hasCommonPort: true,
    portName: /^(https?|registry)$/,
    command: /(^|[\s/])(docker-)?registry serve\s/,
    users: [],
    forwardsWrites: true,
    http: {
      // An index without images needs no blob, so one request stores a tag.
      write: {
        request: 'PUT /v2/ordinal-check/manifests/id-$ID',
        headers: { 'Content-Type': 'application/vnd.oci.image.index.v1+json' },
        body: '{"schemaVersion":2,"mediaType":"application/vnd.oci.image.index.v1+json","manifests":[],"annotations":{"id":"$ID"}}',
        status: [201],
      },
      read: { request: 'GET /v2/ordinal-check/tags/list' },
      ids: '"id-(\\d+)"',
    },
  },
  peers: { stored: false },
};
