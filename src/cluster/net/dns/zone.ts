// The records of the cluster by name, updated one owner at a time: a Service, or a slice of its
// endpoints.
import { parseIp } from '../../../core/api/meta/ip-address.ts';
import { addressRecord, CLUSTERSET_ZONE, type DnsRecord } from './plan/record.ts';

export type LookupResult =
  | { readonly result: 'records'; readonly records: readonly DnsRecord[] }
  /** The name exists (or names below it do), without a record of this type. */
  | { readonly result: 'no-data' }
  | { readonly result: 'no-name' };

/** Version of the DNS specification that is followed, served as TXT at `dns-version.<zone>`. */
const SPECIFICATION_VERSION = '1.1.0';

export class Zone {
  /** `cluster.local`. */
  readonly name: string;
  /** Called for every change. */
  onReplace: ((owner: string, records: readonly DnsRecord[]) => void) | undefined;
  readonly #byOwner = new Map<string, readonly DnsRecord[]>();
  readonly #byName = new Map<string, DnsRecord[]>();
  /** The number of records at or below each name. A name without any does not exist. */
  readonly #below = new Map<string, number>();

  constructor(name: string) {
    this.name = name.toLowerCase();
    const text = SPECIFICATION_VERSION;
    this.replace('', [
      { name: `dns-version.${this.name}`, type: 'TXT', text },
      { name: `ns.dns.${this.name}`, type: 'none' },
    ]);
  }

  /**
   * Replaces all records of an owner. Unchanged records are skipped, because there may be
   * thousands.
   */
  replace(owner: string, records: readonly DnsRecord[]): void {
    const before = byText(this.#byOwner.get(owner) ?? []);
    const after = byText(records);
    const gone = [...before].filter(([text]) => !after.has(text));
    const added = [...after].filter(([text]) => !before.has(text));
    if (gone.length + added.length === 0) return;
    for (const [, record] of gone) this.#remove(record);
    for (const [, record] of added) this.#insert(record);
    const current = [...after].map(([text, record]) => before.get(text) ?? record);
    if (current.length === 0) this.#byOwner.delete(owner);
    else this.#byOwner.set(owner, current);
    this.onReplace?.(owner, current);
  }

  /** All records by owner. */
  content(): (readonly [owner: string, records: readonly DnsRecord[]])[] {
    return [...this.#byOwner];
  }

  /** True for names that this server answers itself. */
  contains(name: string): boolean {
    return isIn(name, this.name) || isIn(name, CLUSTERSET_ZONE) || this.#byName.has(name);
  }

  /** The zone that is authoritative for a cluster name. */
  authorityOf(name: string): string {
    return isIn(name, CLUSTERSET_ZONE) ? CLUSTERSET_ZONE : this.name;
  }

  /** Records of `type` at `name` (lower case). For SRV, these are the addresses that have ports. */
  lookup(name: string, type: string): LookupResult {
    const all = this.#byName.get(name) ?? this.#podRecords(name);
    const found = all.filter((record) => answers(record, type));
    // Removes duplicates, because slices for different ports list the same address.
    const records = found.length > 1 && type !== 'SRV' ? distinct(found) : found;
    if (records.length > 0) return { result: 'records', records };
    const exists = all.length > 0 || this.#below.has(name) || name === this.name;
    return { result: exists ? 'no-data' : 'no-name' };
  }

  /**
   * Resolves a pod name such as `10-244-0-7.default.pod.<zone>` to the address that it contains.
   */
  #podRecords(name: string): DnsRecord[] {
    const [, label = '', namespace = '', zone] =
      /^([\da-f-]+)\.([^.]+\.pod\.(.+))$/.exec(name) ?? [];
    if (zone !== this.name || !this.#byName.has(namespace)) return [];
    const address = label.replaceAll('-', /^\d+(-\d+){3}$/.test(label) ? '.' : ':');
    return parseIp(address) ? [addressRecord(name, address, { target: name, ports: [0] })] : [];
  }

  #insert(record: DnsRecord): void {
    const same = this.#byName.get(record.name);
    if (same) same.push(record);
    else this.#byName.set(record.name, [record]);
    for (const name of ancestors(record.name)) {
      this.#below.set(name, (this.#below.get(name) ?? 0) + 1);
    }
  }

  #remove(record: DnsRecord): void {
    const same = this.#byName.get(record.name) ?? [];
    same.splice(same.indexOf(record), 1);
    if (same.length === 0) this.#byName.delete(record.name);
    for (const name of ancestors(record.name)) {
      const count = (this.#below.get(name) ?? 0) - 1;
      if (count > 0) this.#below.set(name, count);
      else this.#below.delete(name);
    }
  }
}

const isIn = (name: string, zone: string) => name === zone || name.endsWith(`.${zone}`);

/**
 * Whether the record answers a query of this type. As in CoreDNS, a CNAME also answers A and AAAA
 * queries, but no other types.
 */
function answers(record: DnsRecord, type: string): boolean {
  if (type === 'SRV') return 'serves' in record && (record.serves?.ports.length ?? 0) > 0;
  return record.type === type || (record.type === 'CNAME' && (type === 'A' || type === 'AAAA'));
}

function distinct(records: readonly DnsRecord[]): DnsRecord[] {
  const keyOf = (record: DnsRecord) =>
    'address' in record ? record.address : JSON.stringify(record);
  return [...new Map(records.map((record) => [keyOf(record), record])).values()];
}

/** Deduplicates records. */
function byText(records: readonly DnsRecord[]): Map<string, DnsRecord> {
  return new Map(records.map((record) => [JSON.stringify(record), record]));
}

/** The name and all names above it. */
function ancestors(name: string): string[] {
  const labels = name.split('.');
  return labels.map((_, index) => labels.slice(index).join('.'));
}
