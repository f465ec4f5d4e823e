// <live-chart data-label="Lag" data-unit="count" data-value="12"> plots its value after each live
// update. The unit is count, bytes or millis, and data-suffix="/s" follows it. An empty or negative
// value leaves a gap. The tab keeps the samples across page loads.

import { formatClock } from "./time.js";

/** @typedef {[millis: number, value: number | null]} Sample */

const spanMillisMax = 15 * 60000;
const gapMillis = 20000;
const top = 14;
const bottom = 130;
const left = 66;

/** @type {Record<string, [size: number, name: string][]>} */
const units = {
  count: [
    [1, ""],
    [1e3, "k"],
    [1e6, "M"],
    [1e9, "G"],
  ],
  bytes: [
    [1, " B"],
    [2 ** 10, " KiB"],
    [2 ** 20, " MiB"],
    [2 ** 30, " GiB"],
  ],
  millis: [
    [1, " ms"],
    [1e3, " s"],
    [6e4, " min"],
    [36e5, " h"],
    [864e5, " d"],
  ],
};

/**
 * @param {number} value
 * @param {string} unit
 * @returns {[size: number, name: string]}
 */
function scaleOf(value, unit) {
  return units[unit]?.findLast(([size]) => size <= Math.max(value, 1)) ?? [1, ""];
}

/**
 * @param {number} value
 * @param {string} unit
 */
function format(value, unit) {
  const [size, name] = scaleOf(value, unit);
  if (name === " s") return Math.floor(value / 100) / 10 + name; // as the server formats it
  return Number((value / size).toPrecision(3)) + name;
}

/**
 * Returns a round number of at least value for the top of the axis.
 * @param {number} value
 * @param {string} unit
 */
function ceiling(value, unit) {
  const [size] = scaleOf(value, unit);
  const power = size * 10 ** Math.floor(Math.log10(value / size));
  return power * ([1, 2, 3, 4, 6, 8].find((step) => step * power >= value) ?? 10);
}

/**
 * Splits samples into runs without a gap.
 * @param {Sample[]} samples
 */
function runsOf(samples) {
  /** @type {[number, number][][]} */
  const runs = [];
  let previous = 0;
  for (const [time, value] of samples) {
    if (value !== null && time - previous > gapMillis) runs.push([]);
    if (value !== null) runs.at(-1)?.push([time, value]);
    previous = value === null ? 0 : time;
  }
  return runs;
}

/**
 * @param {string} name
 * @param {Record<string, string | number>} attributes
 * @param {string} [text]
 */
function shape(name, attributes, text = "") {
  const element = document.createElementNS("http://www.w3.org/2000/svg", name);
  for (const [key, value] of Object.entries(attributes)) element.setAttribute(key, String(value));
  element.textContent = text;
  return element;
}

/**
 * @param {Sample[]} samples
 * @param {string} unit
 * @param {number} right The width in pixels.
 */
function plot(samples, unit, right) {
  const now = samples.at(-1)?.[0] ?? Date.now();
  const span = Math.max(30000, now - (samples[0]?.[0] ?? now));
  const peak = Math.max(0, ...samples.map(([, value]) => value ?? 0));
  const most = ceiling(Math.max(2, peak), unit);
  const x = (time = now) => right - ((now - time) / span) * (right - left);
  const y = (value = 0) => bottom - (value / most) * (bottom - top);
  const svg = shape("svg", { role: "img", "aria-label": `Peak: ${format(peak, unit)}` });
  for (const value of [0, most / 2, most]) {
    svg.append(
      shape("path", { class: "rule", d: `M${left},${y(value)}H${right}` }),
      shape("text", { x: left - 8, y: y(value) + 4, "text-anchor": "end" }, format(value, unit)),
    );
  }
  for (const run of runsOf(samples)) {
    const d = `M${run.map(([time, value]) => `${x(time)},${y(value)}`).join("L")}h0`;
    svg.append(
      shape("path", { class: "area", d: `${d}V${bottom}H${x(run[0]?.[0])}Z` }),
      shape("path", { class: "line", d }),
    );
  }
  svg.append(
    shape("text", { x: left, y: bottom + 16 }, formatClock(now - span)),
    shape("text", { x: right, y: bottom + 16, "text-anchor": "end" }, formatClock(now)),
  );
  return svg;
}

class LiveChart extends HTMLElement {
  /** @type {Sample[]} */
  #samples = [];
  #resizes = new ResizeObserver(() => this.#draw());

  get #key() {
    return `chart ${location.pathname} ${this.dataset.label}`;
  }

  connectedCallback() {
    try {
      this.#samples = JSON.parse(sessionStorage.getItem(this.#key) ?? "[]");
    } catch {
      // Storage is disabled: the history lasts until the next page load.
    }
    if (this.#value !== null) this.#sample();
    this.#resizes.observe(this);
    document.addEventListener("live", this.#sample);
    document.addEventListener("zone", this.#draw);
  }

  disconnectedCallback() {
    this.#resizes.disconnect();
    document.removeEventListener("live", this.#sample);
    document.removeEventListener("zone", this.#draw);
  }

  get #value() {
    const value = Number.parseFloat(this.dataset.value ?? "");
    return value >= 0 ? value : null;
  }

  #sample = () => {
    const now = Date.now();
    this.#samples = this.#samples.filter(([time]) => now - time <= spanMillisMax);
    this.#samples.push([now, this.#value]);
    this.#draw();
    try {
      sessionStorage.setItem(this.#key, JSON.stringify(this.#samples));
    } catch {
      // Storage is disabled or full.
    }
  };

  #draw = () => {
    const { label = "", unit = "count", suffix = "" } = this.dataset;
    const caption = document.createElement("p");
    const current = document.createElement("b");
    current.textContent = this.#value === null ? "–" : format(this.#value, unit) + suffix;
    caption.append(label, current);
    this.replaceChildren(caption);
    this.append(plot(this.#samples, unit, caption.clientWidth - 2));
  };
}

customElements.define("live-chart", LiveChart);
