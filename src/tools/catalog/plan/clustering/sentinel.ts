// Sentinel, of Redis and of the servers that were derived from it.
import type { ClusteringProgram } from '../clustering-program.ts';
import { REDIS } from '../databases/redis.ts';

export const SENTINEL = {
  name: 'Sentinel',
  database: REDIS,
  image: /-sentinel([:@][^/]*)?$/,
  executable: /(redis|valkey|keydb|start|run)-sentinel/,
  command:
    /\.conf["']? +--sentinel\b|(redis|valkey|keydb)-(server [^;&|\n]{0,999}(--sentinel\b|sentinel\.conf)|sentinel +\S*\.conf)/,
  // Variables such as REDIS_SENTINEL_PORT are also those of servers and clients.
  variable: /^SENTINEL=true$/,
  setting: {
    sign: /sentinel\W+monitor\s/,
    readBy: /^(?!-)[\w./:-]{0,200}sentinel|sentinel[\w-]{0,50}\.(sh|conf)/m,
  },
  peers: {
    stored: {
      byPodIp: { unless: /announce-hostnames\W+yes/ },
      file: /\/[\w./-]{0,200}(sentinel[\w.-]{0,50}\.conf\b|\.conf(?= +--sentinel\b))|(?<=-sentinel )\/[\w./-]+/g,
      hasLossyFailover: true,
      isCertain: true,
    },
  },
  clause: 'they run Sentinel',
  watcher: {
    port: 26_379,
    portName: /^((tcp|tls|redis|valkey|keydb)-)*sentinel(-(tls|port|\d+))?$/,
    file: /sentinel[^/]*\.conf$/,
    startsServer: /(redis|valkey|keydb)-server(?![\w-]|[^;&|\n]*(--sentinel|sentinel\.conf))/,
    // The bare port number is also in scripts that use no Sentinel.
    askedBy: /get-master-addr-by-name|SENTINEL_HOST|(:|-p +)26379\b/i,
    mentionedBy: /get-master-addr-by-name|SENTINEL_HOST|\b26379\b/i,
    clause: 'Sentinel fails over between them',
  },
} satisfies ClusteringProgram;
