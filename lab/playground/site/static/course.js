// The course: its contents, and each lesson's text, prediction and tasks.

import { find } from "./dom.js";
import { loadOrEdit } from "./editor.js";
import { play } from "./playback.js";
import { badge, field, focusKey, onClick, tag, update } from "./render.js";
import { END, enqueue, goTo, isMidStep, load, onChange, position, session } from "./session.js";
import { browserStore, tabStore } from "./storage.js";
import { call, Problem } from "./transport.js";
import { defaultVariant, withVariant } from "./variants.js";

/** @import { Example, Feedback, Lesson, Task } from "./protocol.js" */
/** @import { Attributes } from "./render.js" */

/** @typedef {{text?: string, hints?: number, passed?: boolean}} Progress */

// The line of a task's text that marks the place for new steps.
const GAP = "# Add your steps here.";

/** @type {Lesson[]} */
let lessons = [];
/** The scenarios that come with the page. @type {string[]} */
let builtIn = [];
/** What the panel shows. Without a lesson, it shows the contents. */
const place = tabStore.get("course", { open: false, lesson: "" });
/** The last check. @type {{task: string, text: string, feedback: Feedback} | undefined} */
let checked;
/** The lesson whose prediction is not judged until its run ends. @type {Lesson | undefined} */
let watched;
/** The tasks whose solutions are shown. @type {Set<string>} */
const revealed = new Set();

/** @param {string} task @returns {Progress} */
const progressOf = (task) => browserStore.get(`task.${task}`, {});
/** @param {Lesson} lesson */
const choiceOf = (lesson) => browserStore.get(`prediction.${lesson.id}`, -1);

/** @param {string} task @param {Progress} change */
function record(task, change) {
  browserStore.set(`task.${task}`, { ...progressOf(task), ...change });
}

/** Connects the course's panel. @param {Lesson[]} all @param {Example[]} examples */
export function startCourse(all, examples) {
  lessons = all;
  builtIn = [
    ...examples.map((example) => example.text),
    ...all.flatMap(({ scenario, tasks }) => [scenario, ...tasks.map((task) => task.solution)]),
  ];
  find("toggle-course").onclick = () => {
    place.open = !place.open;
    showCourse();
    if (place.open) focusKey("course", "title");
  };
  onClick("lesson", (name) => enqueue(() => openLesson(name)));
  onClick("choice", (choice) => predict(Number(choice)));
  onClick("skip", () => enqueue(() => goTo(END)));
  onClick("play", (text) => {
    builtIn.push(text);
    enqueue(() => watch(`${place.lesson}-history`, text));
  });
  onTask("begin", (task) => begin(task, progressOf(task.id).text ?? task.start));
  onTask("reset", (task) => begin(task, task.start));
  onTask("seed", showFailedRun);
  onTask("check", check);
  onTask("hint", ({ id }) => record(id, { hints: (progressOf(id).hints ?? 0) + 1 }));
  onTask("reveal", ({ id }) => revealed.delete(id) || revealed.add(id));
  onTask("solve", (task) => load({ name: `${task.id}-solution`, text: task.solution, line: END }));
  let previous = session.work;
  field("keep").checked = Boolean(previous.task);
  onChange(() => {
    const { task, text } = session.work;
    if (task && text !== previous.text) record(task, { text });
    // A task's given steps usually have to stay.
    if (task !== previous.task) field("keep").checked = Boolean(task);
    const isSameStep = session.progress && session.work.line === previous.line;
    previous = session.work;
    if (isSameStep) return;
    const hasEnded = position() === session.stops.length - 1 && !isMidStep();
    if (watched && (hasEnded || text !== watched.scenario)) endWatching(hasEnded);
    showCourse();
  });
  window.addEventListener("storage", showCourse);
  showCourse();
}

/** Shows a lesson by its ID or number, or for "" the contents. @param {string} name */
export async function openLesson(name) {
  const lesson = lessons.find(({ id, number }) => id === name || String(number) === name);
  place.open = true;
  place.lesson = lesson?.id ?? "";
  showCourse();
  find("course").scrollTop = 0;
  window.scrollTo(0, 0);
  focusKey("course", "title");
  if (name && !lesson) throw new Problem(`The course has no lesson "${name.slice(0, 60)}".`);
  if (lesson) await showClusterOf(lesson);
}

/** Loads a lesson's setup, unless that would replace the reader's work. @param {Lesson} lesson */
async function showClusterOf({ id, scenario, tasks }) {
  const { text, task } = session.work;
  const isRelevant = text === scenario || tasks.some((own) => own.id === task);
  const isKept = task !== undefined || builtIn.includes(text);
  if (isKept && !isRelevant) await load({ name: id, text: scenario, line: 0 });
}

/** Focuses the Check button of the current task, or else the top of the course. */
export function focusCourse() {
  place.open = true;
  showCourse();
  const target = find("course").querySelector("[data-check]") ?? find("course").querySelector("h2");
  if (target instanceof HTMLElement) target.focus();
}

/** Handles the buttons of taskButton. @param {string} name @param {(task: Task) => unknown} job */
function onTask(name, job) {
  onClick(name, (id) => {
    const task = lessons.flatMap((lesson) => lesson.tasks).find((t) => t.id === id);
    if (!task) return;
    enqueue(async () => {
      await job(task);
      showCourse();
      const result = [...document.querySelectorAll(`[data-result="${name} ${id}"]`)].at(-1);
      if (!result) return;
      result.scrollIntoView({ block: "nearest" });
      find("announcement").textContent = result.textContent;
    });
  });
}

/** @param {number} choice */
function predict(choice) {
  const lesson = lessons.find(({ id }) => id === place.lesson);
  if (!lesson) return;
  browserStore.set(`prediction.${lesson.id}`, choice);
  watched = lesson;
  showCourse();
  find("outcome").focus();
  enqueue(async () => {
    watched = lesson; // the end of an earlier run may have reset it
    await watch(lesson.id, lesson.scenario);
  });
}

/** Plays a scenario from its start. @param {string} name @param {string} text */
async function watch(name, text) {
  await load({ name, text, line: 0 });
  // On a narrow page, the cluster is below the lesson.
  find("diagram").scrollIntoView({ block: "nearest" });
  await play();
}

/** Judges the prediction. @param {boolean} reveal Whether to scroll to the answer. */
function endWatching(reveal) {
  watched = undefined;
  showCourse();
  if (reveal) document.getElementById("outcome")?.scrollIntoView({ block: "nearest" });
}

/** Runs a task's text up to where the student acts. @param {Task} task @param {string} text */
function begin({ id, start }, text) {
  const gap = start.trimEnd().endsWith(GAP) ? -1 : text.split("\n").indexOf(GAP);
  return loadOrEdit({ name: id, task: id, text, line: gap < 0 ? END : gap });
}

/** @param {Task} task */
async function check({ id }) {
  const { text } = session.work;
  const { feedback } = await call({ op: "check", task: id, text });
  checked = { task: id, text, feedback };
  if (feedback.passed) record(id, { passed: true });
}

/** Runs the text with the seed that failed the last check. */
function showFailedRun() {
  const rest = session.work.text.replace(/^[ \t]*seed\s.*\n/m, "");
  return loadOrEdit({
    ...session.work,
    text: `seed ${checked?.feedback.seed}\n${rest}`,
    line: END,
  });
}

function showCourse() {
  tabStore.set("course", place);
  find("course").hidden = !place.open;
  find("toggle-course").ariaExpanded = String(place.open);
  if (!place.open) return;
  const lesson = lessons.find(({ id }) => id === place.lesson);
  update("course", ...(lesson ? lessonPage(lesson) : contents()));
}

/** Shows HTML that the service made from the embedded course. @param {string} html */
function prose(html) {
  const block = tag("div", { class: "prose" });
  block.innerHTML = html;
  for (const wide of block.querySelectorAll("pre, table")) wide.setAttribute("tabindex", "0");
  for (const code of block.querySelectorAll("code.language-scenario")) {
    code.parentElement?.after(variantButtons(code.textContent));
  }
  return block;
}

/** Offers to play a scenario under its variant and the broker's own protocol. @param {string} text */
function variantButtons(text) {
  const names = [...(/^variant (\S+)/m.exec(text)?.slice(1) ?? []), defaultVariant()];
  const buttons = names.map((name) => {
    const attributes = { "data-play": withVariant(text, name), "data-key": `play ${name}` };
    return tag("button", { ...attributes, class: "accent" }, `Play with ${name}`);
  });
  return tag("div", { class: "buttons" }, ...buttons);
}

const title = (/** @type {string} */ text) =>
  tag("h2", { "data-key": "title", tabindex: -1 }, text);
const countPassed = (/** @type {Task[]} */ tasks) =>
  tasks.filter(({ id }) => progressOf(id).passed).length;

function contents() {
  const tasks = lessons.flatMap((lesson) => lesson.tasks);
  const solved = countPassed(tasks);
  return [
    title("How a replicated log works"),
    tag("p", {}, "Read a page, predict a run, then break the cluster and repair it."),
    tag("progress", { value: solved, max: tasks.length, "aria-label": "Tasks solved" }),
    tag("p", { class: "note" }, `${solved} of ${tasks.length} tasks solved in this browser`),
    tag("ol", { class: "menu" }, ...lessons.map(contentsItem)),
    tag(
      "p",
      { class: "note" },
      "The code labs and exercises are in the terminal: ",
      tag("code", {}, "odradek learn list"),
    ),
  ];
}

/** @param {Lesson} lesson */
function contentsItem(lesson) {
  const solved = countPassed(lesson.tasks);
  const button = tag(
    "button",
    { "data-lesson": lesson.id, "data-key": lesson.id },
    tag("b", {}, `${lesson.number}. ${lesson.title}`),
    solved === lesson.tasks.length
      ? badge("✓ done", "good")
      : badge(`${solved}/${lesson.tasks.length}`),
    tag("span", { class: "note" }, lesson.summary),
  );
  return tag("li", {}, button);
}

/** @param {Lesson} lesson */
function lessonPage(lesson) {
  const next = lessons.at(lesson.number);
  return [
    tag("button", { "data-lesson": "", "data-key": "contents" }, "‹ All lessons"),
    title(`${lesson.number}. ${lesson.title}`),
    prose(lesson.text),
    predictionBox(lesson),
    ...lesson.tasks.map(taskBox),
    next && tag("button", { "data-lesson": next.id, "data-key": "next" }, `Next: ${next.title} ›`),
  ];
}

/** @param {Lesson} lesson */
function predictionBox(lesson) {
  const { question, choices, answer, explanation } = lesson.prediction;
  const chosen = choiceOf(lesson);
  const isJudged = chosen >= 0 && watched !== lesson;
  const buttons = choices.map((choice, i) =>
    tag(
      "button",
      {
        class: "choice",
        "data-choice": i,
        "data-key": `choice ${i}`,
        "aria-pressed": i === chosen,
      },
      prose(choice),
      isJudged && i === answer && badge("✓ answer", "good"),
    ),
  );
  const correct = chosen === answer;
  const attributes = { id: "outcome", "data-key": "outcome", tabindex: -1 };
  const outcome = isJudged
    ? tag(
        "div",
        { ...attributes, class: correct ? "callout pass" : "callout fail" },
        tag("b", {}, correct ? "✓ Correct" : "✗ Not quite"),
        prose(explanation),
      )
    : tag(
        "div",
        { ...attributes, class: "callout" },
        tag("p", {}, "The answer appears when the last step has run."),
        tag("button", { "data-skip": "", "data-key": "outcome" }, "Skip to the end"),
      );
  return tag(
    "section",
    { class: "exercise", "aria-label": "Prediction" },
    tag("h3", {}, "Predict"),
    tag("pre", {}, lesson.scenario),
    prose(question),
    ...buttons,
    chosen >= 0 ? outcome : tag("p", { class: "note" }, "Your choice plays the scenario."),
  );
}

/**
 * @param {Task} task
 * @param {string} name
 * @param {string} label
 * @param {Attributes} attributes
 */
function taskButton({ id }, name, label, attributes = {}) {
  return tag("button", { [`data-${name}`]: id, "data-key": `${name} ${id}`, ...attributes }, label);
}

/** @param {Task} task */
function taskBox(task) {
  const { text, hints = 0, passed } = progressOf(task.id);
  const active = session.work.task === task.id;
  const isChecked = checked?.task === task.id && checked.text === session.work.text;
  const feedback = isChecked ? checked?.feedback : undefined;
  const main = { class: "primary", "data-key": `main ${task.id}` };
  const hint = { class: "callout", "data-result": `hint ${task.id}` };
  const left = task.hints.length - hints;
  const buttons = [
    active && taskButton(task, "check", "Check", main),
    !active && taskButton(task, "begin", text ? "Resume task" : "Start task", main),
    taskButton(task, "hint", `Hint (${Math.max(0, left)})`, { "aria-disabled": left <= 0 }),
    taskButton(task, "reveal", "Solution", { "aria-expanded": revealed.has(task.id) }),
    Boolean(text) && taskButton(task, "reset", "Reset"),
  ];
  return tag(
    "section",
    { class: "exercise", "aria-label": `Task ${task.id}` },
    tag("h3", {}, `Task ${task.id}: ${task.title} `, passed && badge("✓ solved", "good")),
    prose(task.text),
    active &&
      tag(
        "p",
        { class: "note" },
        "Actions go after the selected step. Setup and ✎ change options. Check runs all steps.",
      ),
    tag("div", { class: "buttons" }, ...buttons),
    feedback && feedbackBox(task, feedback),
    ...task.hints.slice(0, hints).map((html) => tag("div", hint, prose(html))),
    revealed.has(task.id) && solutionBox(task),
  );
}

/** @param {Task} task @param {Feedback} feedback */
function feedbackBox(task, { passed, findings, seed = 0 }) {
  const items = findings.map((finding) =>
    tag(
      "li",
      {},
      finding.passed ? "✓ " : "✗ ",
      finding.line ? `Line ${finding.line}: ${finding.text}` : finding.text,
      finding.detail && tag("div", { class: "detail" }, finding.detail),
    ),
  );
  return tag(
    "div",
    { class: passed ? "callout pass" : "callout fail", "data-result": `check ${task.id}` },
    tag("b", {}, passed ? "Solved. " : "Not yet. "),
    tag("ul", { class: "findings" }, ...items),
    seed > 1 && taskButton(task, "seed", `Show the run with seed ${seed}`),
    passed && prose(task.explanation),
  );
}

/** @param {Task} task */
function solutionBox(task) {
  return tag(
    "div",
    { "data-result": `reveal ${task.id}` },
    tag("pre", {}, task.solution),
    prose(task.explanation),
    taskButton(task, "solve", "Run the solution"),
  );
}
