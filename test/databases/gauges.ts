// Reads the gauges of one database from an operator's metrics.

export function gaugesIn(metrics: string, labels: string) {
  const lines = metrics.split('\n');
  const valueOf = (name: string, more = '') =>
    Number(
      lines
        .find((line) => line.startsWith(`ordinal_database_${name}{${labels}${more}}`))
        ?.split(' ')[1],
    );
  const daysFromNow = (name: string) =>
    (valueOf(`${name}_timestamp_seconds`) - Date.now() / 1000) / 86_400;
  return { valueOf, daysFromNow };
}
