// The StatefulSet of a measurement.

/** With pods of this `spec`, and `more` in its own; with `storage`, each has a claim `data`. */
export function setOf(name, spec, { storage, ...more } = {}) {
  const labels = { app: name };
  const claim = {
    metadata: { name: 'data' },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage } } },
  };
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name, namespace: 'default' },
    spec: {
      serviceName: name,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec },
      ...(storage && { volumeClaimTemplates: [claim] }),
      ...more,
    },
  };
}
