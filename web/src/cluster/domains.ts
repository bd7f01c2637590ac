// Groups nodes by failure domain, with those that have failed first.
import type * as Admin from "../generated/admin";

export const collator = new Intl.Collator("en", { numeric: true });

export function grouped<Item>(items: Item[], keyOf: (item: Item) => string): Map<string, Item[]> {
  const groups = new Map<string, Item[]>();
  for (const item of items) groups.set(keyOf(item), [...(groups.get(keyOf(item)) ?? []), item]);
  return groups;
}

export const isOff = ({ state, awaited }: Admin.Node) => state === "down" || awaited === true;

export interface Domain {
  /** Empty in a cluster without domains. */
  name: string;
  nodes: Admin.Node[];
  off: number;
  /** Every node is off, apart from those that an operator has given up. */
  isDown: boolean;
}

const isDown = (nodes: Admin.Node[]) => nodes.some(isOff) && nodes.every((node) => isOff(node) || node.state === "out");
const urgency = (node: Admin.Node) => (isOff(node) ? 2 : node.drivesUp < node.drives ? 1 : 0);
const worst = (domain: Domain) => (domain.isDown ? 3 : Math.max(...domain.nodes.map(urgency)));

/** The widest domain that is down is one group, as it is one problem in health. Otherwise each narrowest domain is one. */
export function domainsOf(all: Admin.Node[]): Domain[] {
  const nameOf = ({ domain }: Admin.Node) => {
    const within = (depth: number) => all.filter((node) => node.domain.slice(0, depth + 1).every((at, i) => at === domain[i]));
    const widest = domain.findIndex((_, depth) => isDown(within(depth)));
    return (widest < 0 ? domain : domain.slice(0, widest + 1)).join(" / ");
  };
  return [...grouped(all, nameOf)]
    .map(([name, nodes]) => ({
      name,
      nodes: nodes.sort((a, b) => urgency(b) - urgency(a)),
      off: nodes.filter(isOff).length,
      isDown: isDown(nodes),
    }))
    .sort((a, b) => worst(b) - worst(a) || collator.compare(a.name, b.name));
}
