// The counters, and the cards for messages, groups and transactions.

import { machinesOf, targetOf } from "./actions.js";
import { runStatement } from "./command.js";
import { div } from "./dom.js";
import { action, badge, field, onSubmit, setOptions, tag, update } from "./render.js";
import { enqueue, onChange } from "./session.js";

/** @import { Client, Group, Measures, Message, Transaction, View } from "./protocol.js" */
/** @import { Child } from "./render.js" */

// No machine can have this name.
const ANY = "(any)";

/** Connects the cards. */
export function startPanels() {
  onChange(showPanels);
  onSubmit("rule", ({ submitter }) => {
    const words = [submitter?.getAttribute("value"), field("rule-kind").value];
    for (const end of ["from", "to"]) {
      const name = field(`rule-${end}`).value;
      if (name !== ANY) words.push(`${end}=${name}`);
    }
    enqueue(() => runStatement(words.join(" ")));
  });
}

/** @param {View} view */
function showPanels(view) {
  const consumers = view.clients.filter(({ kind }) => kind === "consumer");
  showCounters(view.measures);
  showMessages(view);
  update(
    "coordinators",
    ...view.transactions.map(transactionCard),
    ...view.groups.map(groupCard),
    consumers.length > 0 && consumerCard(consumers),
  );
}

/** @param {Measures} measures */
function showCounters(measures) {
  const { acknowledged, lost, unmeasured } = measures;
  const names = /** @type {const} */ ([
    "pending",
    "failed",
    "unknown",
    "duplicated",
    "redelivered",
  ]);
  const loss = badge(lost === null ? "loss not known now" : `${lost} lost`, lost ? "down" : "");
  loss.title = unmeasured ?? "Acknowledged records that the leader lacks";
  update(
    "counters",
    badge(`✓ ${acknowledged} acknowledged`, "good"),
    ...names.map(
      (name) => Boolean(measures[name]) && badge(`${measures[name]} ${name}`, "warning"),
    ),
    loss,
  );
}

/** @param {View} view */
function showMessages(view) {
  const names = [ANY, ...machinesOf(view).map(({ name }) => targetOf(view, name))];
  setOptions("rule-from", names);
  setOptions("rule-to", names);
  const rank = (/** @type {Message} */ m) => (m.held ? -1 : Number(isBlocked(view, m)));
  const messages = view.messages.toSorted((a, b) => rank(a) - rank(b));
  update(
    "messages",
    ...view.rules.map(ruleRow),
    ...messages.map((message, i) => messageRow(view, message, i)),
    messages.length === 0 &&
      tag("p", { class: "empty" }, "No message is in flight at this instant."),
  );
}

/** @param {View} view @param {Message} message */
function isBlocked({ cuts }, { from, to }) {
  return cuts.some((cut) => cut.from === from && cut.to === to);
}

/** @param {string} rule */
function ruleRow(rule) {
  const [verb, ...words] = rule.split(" ");
  const filter = words.join(" ").replace(/ ?\b(?:id|count|for|silent)[= ]\S+/g, "");
  const release = verb !== "watch" && action("Release", `release ${filter}`);
  return tag("div", { class: "message" }, tag("code", {}, rule), release);
}

/** @param {View} view @param {Message} message @param {number} row */
function messageRow(view, message, row) {
  const { from, to, kind, direction, summary, held, behind } = message;
  const blocked = isBlocked(view, message);
  const description = tag(
    "div",
    {},
    `${from} → ${to} `,
    held && badge("held", "warning"),
    Boolean(behind) && badge("queued"),
    blocked && badge("link cut", "offline"),
    div("note", tag("b", {}, `${kind} ${direction} `), summary),
  );
  const { deliver, drop } = statementsFor(view, message);
  const stuck = blocked || Boolean(behind);
  return div(
    "message",
    description,
    action("Deliver", deliver, { "data-key": `deliver ${row}`, "aria-disabled": stuck }),
    action("Drop", drop, { "data-key": `drop ${row}`, class: "harm" }),
  );
}

/** @param {View} view @param {Message} message */
function statementsFor(view, message) {
  const { id, from, to, kind, direction, held } = message;
  // An ID changes with the seed and with every edit, so it is used only where it is needed. The rest
  // of the filter then keeps an outdated ID from selecting an unrelated message.
  const filter = `${kind} ${direction} from=${targetOf(view, from)} to=${targetOf(view, to)}`;
  const alike = view.messages.filter(
    (m) => m.from === from && m.to === to && m.kind === kind && m.direction === direction,
  );
  const isNext = alike.length === 1 || alike.find((other) => other.held) === message;
  const exact = `${filter} id=${id}`;
  const deliver = `step ${isNext ? filter : exact}`;
  const drop = `drop ${isNext && held ? filter : exact}`;
  return { deliver, drop };
}

/** @param {string} title @param {...Child} labels */
const heading = (title, ...labels) => tag("div", { class: "bar" }, tag("h2", {}, title), ...labels);

/** @param {string[]} columns @param {(string | number | Node)[][]} rows */
function table(columns, rows) {
  const cell = (/** @type {string | number | Node} */ value) =>
    tag("td", {}, value instanceof Node ? value : String(value) || "–");
  return tag(
    "table",
    { class: "data" },
    tag("thead", {}, tag("tr", {}, ...columns.map((column) => tag("th", {}, column)))),
    tag("tbody", {}, ...rows.map((row) => tag("tr", {}, ...row.map(cell)))),
  );
}

/** @param {string} title @param {Child[]} labels @param {HTMLElement} body */
function card(title, labels, body) {
  return tag("section", { class: "card", "aria-label": title }, heading(title, ...labels), body);
}

/** @param {string} node */
const coordinatorBadge = (node) => (node ? badge(`on ${node}`) : badge("no coordinator", "down"));

/** @param {Group} group */
function groupCard({ name, state, protocol, generation, coordinator, members, offsets }) {
  const committed = new Map(offsets.map(({ partition, offset }) => [partition, offset]));
  const assigned = members.flatMap((member) => member.partitions);
  const unassigned = [...committed.keys()].filter((partition) => !assigned.includes(partition));
  const rows = members.flatMap(({ client, partitions }) =>
    partitions.length === 0
      ? [[client, "", ""]]
      : partitions.map((p) => [client, p, committed.get(p) ?? ""]),
  );
  rows.push(...unassigned.map((partition) => ["", partition, committed.get(partition) ?? ""]));
  const labels = [
    badge(state, state === "Stable" ? "good" : "warning"),
    badge(`${protocol === "classic" ? "generation" : "epoch"} ${generation}`),
    coordinatorBadge(coordinator),
  ];
  return card(`Group ${name}`, labels, table(["Member", "Partition", "Committed offset"], rows));
}

/** @param {Transaction} transaction */
function transactionCard({ id, state, coordinator, producer_id, producer_epoch, partitions }) {
  const labels = [
    badge(state, state === "CompleteCommit" ? "good" : "warning"),
    coordinatorBadge(coordinator),
  ];
  const row = [producer_id, producer_epoch, partitions.join(", ")];
  return card(`Transaction ${id}`, labels, table(["Producer ID", "Epoch", "Partitions"], [row]));
}

/** @param {Client[]} consumers */
function consumerCard(consumers) {
  const rows = consumers.map(({ name, positions, read }) => {
    const places = Object.entries(positions).map(
      ([partition, offset]) => `${partition} at ${offset}`,
    );
    return [name, places.join(", "), read.join(" ")];
  });
  return card("Consumers", [], table(["Consumer", "Position", "Last records read"], rows));
}
