// The list of steps, each with its part of the story, and the controls that move through it.

import { find } from "./dom.js";
import { focusKey, onClick, seconds, tag, update } from "./render.js";
import {
  END,
  enqueue,
  goTo,
  isMidStep,
  isStatement,
  linesOf,
  onChange,
  position,
  removeStep,
  session,
  undo,
} from "./session.js";

/** @import { StoryLine, View } from "./protocol.js" */

// The first cells of the tables of `show` that have a row of titles.
const TABLE_TITLES = /^(?:replica|voter|node|from) {2}/;

/** Identifies what the list shows of a step in progress. */
let shown = "";

/** Connects the list and its controls. */
export function startSteps() {
  onChange(showSteps);
  onClick("step", (step) => enqueue(() => goTo(Number(step))));
  find("back").onclick = () => enqueue(() => goTo(position() - 1));
  find("next").onclick = () => enqueue(() => goTo(position() + (isMidStep() ? 0 : 1)));
  find("end").onclick = () => enqueue(() => goTo(END));
  find("undo").onclick = () => enqueue(undo);
  find("steps").onkeydown = (event) => {
    if (event.key === "Delete") enqueue(() => removeStep(position()));
    const distance = { ArrowUp: -1, ArrowDown: 1, Home: -END, End: END }[event.key];
    if (!distance || !(event.target instanceof HTMLButtonElement)) return;
    event.preventDefault();
    enqueue(() => goTo(position() + distance));
  };
}

/** Focuses the current step. */
export function focusStep() {
  focusKey("steps", String(position()));
}

/** @param {View} view */
function showSteps(view) {
  const { work, stops, progress } = session;
  const current = position();
  const key = progress ? [progress.text, work.line, view.story.length, view.story_omitted] : [];
  if (progress && key.join() === shown) {
    const code = find("steps").querySelector("[aria-current] code");
    if (progress.open) code?.replaceChildren(highlight(progress.shortened));
    return;
  }
  shown = key.join();
  const atEnd = current === stops.length - 1 && !isMidStep();
  const lines = linesOf(work.text);
  const stories = Map.groupBy(view.story, ({ line }) => Math.max(line, stops[0]));
  const items = stops.map((stop, i) => {
    const own = lines.slice(stops[i - 1] ?? 0, stop);
    return stepItem(i, current, own, stories.get(stop) ?? []);
  });
  if (view.story_omitted > 0) {
    const note = `The story's first ${view.story_omitted} lines are omitted. Rewind to see them.`;
    items[current].append(tag("p", { class: "comment note" }, note));
  }
  const closing = commentOf(lines.slice(stops.at(-1)));
  update("steps", ...items, closing && tag("li", { class: "closing" }, closing));
  find("name").textContent = work.name;
  find("setup").dataset.options = String(stops[0]);
  // A disabled button would lose the keyboard focus.
  find("back").ariaDisabled = String(current === 0);
  find("next").ariaDisabled = String(atEnd);
  find("end").ariaDisabled = String(atEnd);
  find("undo").ariaDisabled = String(session.undo.length === 0);
  find("branch").hidden = atEnd;
  const latest = (stories.get(work.line) ?? [])
    .slice(-5)
    .map((line) => `${line.actor} ${line.text}`);
  find("announcement").textContent = [
    `Step ${current}: ${lines[work.line - 1] ?? ""}`,
    ...latest,
  ].join(". ");
  if (find("steps").contains(document.activeElement)) focusStep();
  reveal(current + 1, false);
  reveal(current, Boolean(progress));
}

/**
 * Scrolls the list to an item. scrollIntoView would move a narrow page too.
 * @param {number} i
 * @param {boolean} growing Whether the item's end matters more than its start.
 */
function reveal(i, growing) {
  const list = find("steps");
  const item = list.children[i];
  if (!(item instanceof HTMLElement)) return;
  const least = item.offsetTop + item.offsetHeight - list.clientHeight;
  const most = growing ? Math.max(item.offsetTop, least) : item.offsetTop;
  list.scrollTop = Math.min(most, Math.max(list.scrollTop, least));
}

const isComment = (/** @type {string} */ line) => line.trimStart().startsWith("#");

/** Joins the comments among some lines into a paragraph. @param {string[]} lines */
function commentOf(lines) {
  const texts = lines.filter(isComment).map((line) => line.replace(/^\s*#+\s*/, ""));
  return texts.length > 0 && tag("p", { class: "comment" }, texts.join(" "));
}

/**
 * @param {number} index Step 0 is the setup.
 * @param {number} current
 * @param {string[]} lines
 * @param {StoryLine[]} story
 */
function stepItem(index, current, lines, story) {
  const statements = lines.filter(isStatement);
  const attributes = {
    "data-step": index,
    "data-key": index,
    "aria-current": index === current ? "step" : undefined,
    tabindex: index === current ? 0 : -1,
    title: index > current ? "Run to here" : "Rewind to here",
  };
  const button = tag(
    "button",
    attributes,
    tag("span", { class: "number" }, String(index)),
    tag("code", {}, ...statements.map(highlight)),
  );
  return tag(
    "li",
    { class: index > current ? "future" : "past" },
    commentOf(lines),
    tag("div", { class: "step" }, button, changeButton(index, current)),
    index === current &&
      isMidStep() &&
      tag("p", { class: "comment note unfinished" }, "in progress"),
    story.length > 0 && tag("ul", { class: "story" }, ...story.map(storyItem)),
  );
}

/** @param {number} index @param {number} current */
function changeButton(index, current) {
  const attributes = {
    "data-options": session.stops[index],
    "aria-label": `Change step ${index}`,
    title: "Change or remove this step (O)",
    tabindex: index === current ? 0 : -1,
  };
  return index > 0 && tag("button", attributes, "✎");
}

/** @param {string} statement */
function highlight(statement) {
  const [keyword, ...rest] = statement.trim().split(/(?=\s)/);
  return tag("span", {}, tag("b", {}, keyword), rest.join(""));
}

/** @param {StoryLine} line */
function storyItem({ at_ns, kind, actor, text }) {
  const [first, ...table] = text.split("\n");
  return tag(
    "li",
    { "data-kind": kind },
    tag("small", {}, seconds(at_ns)),
    tag("span", {}, `${actor} ${first}`),
    ...tableRows(table),
  );
}

/**
 * The list is too narrow for the tables of `show`, so each row names its cells, and wraps.
 * @param {string[]} lines
 */
function tableRows(lines) {
  if (lines.length === 0) return [];
  const [header, ...rows] = lines;
  if (!TABLE_TITLES.test(header)) return [tag("pre", { tabindex: 0 }, lines.join("\n"))];
  const columns = [...header.matchAll(/\S+(?: \S+)*/g)];
  return rows.map((row) => {
    const cells = columns.map(({ 0: title, index }, i) => {
      const value = row.slice(index, columns[i + 1]?.index).trim();
      if (i === 0) return tag("b", {}, value);
      if (title === "log") return tag("code", {}, value);
      return tag("span", {}, title === "role" ? value : `${title} ${value}`);
    });
    return tag("div", { class: "row" }, ...cells);
  });
}
