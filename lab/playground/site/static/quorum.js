// The card of the controller quorum: each voter's role, election timer and metadata log.

import { div, find } from "./dom.js";
import { epochColour } from "./logs.js";
import { badge, seconds, tag, update } from "./render.js";
import { onChange } from "./session.js";

/** @import { RaftEntry, RaftState, View, Voter } from "./protocol.js" */

// stage.css has as many columns.
const OFFSETS_SHOWN = 12;

/** Connects the card. */
export function startQuorum() {
  onChange(showQuorum);
}

/** @param {View} view */
function showQuorum(view) {
  const { leader, epoch, voters } = view.quorum;
  find("quorum").hidden = voters.length <= 1; // a single voter always wins
  const end = Math.max(...voters.map((voter) => voter.log_end_offset));
  // Some room remains at the end, so that the entries do not shift with each new one.
  const low = Math.max(0, Math.ceil((end + 1 - OFFSETS_SHOWN) / 4) * 4);
  const offsets = Array.from({ length: OFFSETS_SHOWN }, (_, i) => low + i);
  const axis = div("entries", ...offsets.map((offset) => tag("span", {}, String(offset))));
  const titles = ["Voter", "Role", "Epoch", "Voted for", "Timer", axis];
  const rows = voters.map((voter, i) => voterRow(view, voter, view.raft[i], offsets));
  update("quorum-state", leader ? badge(`epoch ${epoch}`, "good") : badge("no leader", "down"));
  update("voter-titles", ...titles.map((title) => tag("th", {}, title)));
  update("voters", ...rows);
}

/** @param {View} view @param {Voter} voter @param {RaftState} raft @param {number[]} offsets */
function voterRow({ quorum, now_ns }, voter, { timer, entries }, offsets) {
  const isStale = voter.role === "leader" && voter.node !== quorum.leader;
  const role = isStale ? "stale leader" : voter.role;
  const isUp = role !== "down" && role !== "starting";
  const cells = [
    voter.node,
    badge(role, role.replace(" ", "-")),
    isUp && String(voter.epoch),
    isUp && voter.voted_for,
    timer && seconds(Math.max(0, timer.deadline_ns - now_ns)),
    logOf(voter, entries, offsets),
  ];
  const attributes = { class: isUp ? undefined : "inactive" };
  return tag("tr", attributes, ...cells.map((cell) => tag("td", {}, cell || "–")));
}

/** @param {Voter} voter @param {RaftEntry[]} entries @param {number[]} offsets */
function logOf({ log_end_offset: end, high_watermark: committed }, entries, offsets) {
  const cells = offsets.map((offset) => {
    const entry = entries.find((e) => e.offset === offset);
    return entry ? entryCell(entry, offset < committed) : tag("span", {});
  });
  const label = `metadata log: ${committed} of ${end} entries committed`;
  const log = tag("div", { class: "entries", role: "img", "aria-label": label }, ...cells);
  if (end <= offsets[0]) log.replaceChildren(div("beyond", `← ends at ${end}`));
  return log;
}

/** @param {RaftEntry} entry @param {boolean} committed */
function entryCell({ offset, epoch, type }, committed) {
  const state = committed ? "committed" : "uncommitted";
  const title = `${type || "record"} at offset ${offset}, epoch ${epoch}, ${state}`;
  const cell = tag("span", { class: `entry ${state}`, title }, String(epoch));
  cell.style.setProperty("--epoch", `var(--${epochColour(epoch)})`);
  return cell;
}
