// Displays the answers of rancher-gen. This script computes nothing about the cluster.
// The text behind `#` is the question, so every state of the page has a link. output/map/page/ has the other side.

/**
 * @typedef {string | {message: string} | {code: string} | {text: string, question: string} | {text: string, failure: string}} Item
 * @typedef {Item | Item[]} Cell
 * @typedef {{form: string, heading?: string, tone?: string, columns?: string[], rows: Cell[][], path?: string[]}} Block
 * @typedef {{title: string, subtitle?: string, tone?: string, blocks?: Block[], marks?: string[][], texts?: string[][], also?: string, word?: string}} Panel
 * @typedef {{environment: string | null, served: {file: string, version: number} | null, items: string[][], domains: string[], answers: string[]}} Data
 */

/** @param {string} id @param {Document} [page] */
const byId = (id, page = document) => /** @type {HTMLElement} */ (page.getElementById(id));

/** @param {string} form @param {string} name */
const field = (form, name) => /** @type {HTMLInputElement | null} */ (byId(form).querySelector(`[name=${name}]`));

/** @param {string} selector */
const onMap = (selector) => [...byId("map").querySelectorAll(selector)];

const IGNORES_FAILURES = "This answer is about routes and rules. It ignores what is switched off on the map.";

/** The start of a word under `fail` that stands for `--isolate` or `--cut`. */
const PARTITION = /^(isolate|cut):/;

/** @type {Data} */
let data = JSON.parse(byId("data").textContent ?? "");

/** The steps that restore the map. @type {(() => void)[]} */
let changes = [];

/** The number of the latest question. An answer to an earlier one is dropped. */
let turn = 0;

/** Creates an element. Strings become text, never markup.
 * @param {string} tag @param {Record<string, string>} attributes @param {...(Node | string)} children */
function element(tag, attributes, ...children) {
  const made = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) made.setAttribute(name, value);
  made.append(...children);
  return made;
}

// Questions

const selection = () => new URLSearchParams(location.hash.slice(1));

const switchedOff = () => (selection().get("fail") ?? "").split(",").filter(Boolean).sort();

/** @param {Record<string, string | null | undefined>} parts */
const question = (parts) =>
  Object.entries(parts).flatMap(([key, value]) => (value ? `${key}=${value}` : [])).join("&");

/** Splits a question before each further key. Any other `&` belongs to a URL's path. @param {string} asked */
const partsOf = (asked) => asked.split(/&(?=(?:to|port|fail)=)/);

/** Returns the link to a question. Details and paths keep the failures that are switched on the map. @param {string} asked */
function link(asked) {
  const fail = switchedOff().join(",");
  const whole = /^(about|from)=/.test(asked) && fail ? `${asked}&fail=${fail}` : asked;
  const parts = partsOf(whole).map((part) => encodeURI(part).replaceAll(/[+&]/g, encodeURIComponent));
  return `#${parts.join("&")}`;
}

/** Returns the link that switches something off, or on again. @param {string} word */
function toggled(word) {
  const now = switchedOff();
  const next = now.includes(word) ? now.filter((one) => one !== word) : [...now, word].sort();
  return link(question({ fail: next.join(",") }));
}

/** Returns the questions and answers in one compressed part. @param {string} part @returns {Promise<[string, Panel][]>} */
function unpack(part) {
  const bytes = Uint8Array.from(atob(part), (letter) => letter.charCodeAt(0));
  return new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream("deflate"))).json();
}

const stored = Promise.all(data.answers.map(unpack)).then((parts) => new Map(parts.flat()));

/** Returns null if there is no answer. @param {string} asked @returns {Promise<Panel | null>} */
async function answer(asked) {
  if (!data.served) return (await stored).get(asked) ?? null;
  try {
    return await (await fetch(`/answer?${encodeURIComponent(asked)}`)).json();
  } catch {
    return null;
  }
}

/** Returns the command that answers a question. @param {string} asked @returns {string} */
function command(asked) {
  if (asked.startsWith("file=")) return command("tab=files");
  const { about, fail, from, to, port, tab } = Object.fromEntries(partsOf(asked).map((part) => part.split(/=(.*)/s)));
  /** @param {string} word */
  const quoted = (word = "") => (/^[\w.,:/@-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);
  const file = (data.served?.file ?? "FILE") + (data.environment ? ` --environment ${data.environment}` : "");
  /** @type {Record<string, string>} */
  const tabs = { connections: "matrix", failures: "simulate", findings: "validate", files: "render" };
  if (from) return `rancher-gen reach ${file} ${quoted(from)} ${quoted(to)}${port ? ` --port ${quoted(port)}` : ""}`;
  if (fail) {
    const words = /** @type {string} */ (fail).split(",");
    const failed = words.filter((word) => !PARTITION.test(word)).join(",");
    const partitions = words.flatMap((word) => (PARTITION.test(word) ? `--${word.split(":")[0]} ${quoted(word.replace(PARTITION, ""))}` : []));
    return ["rancher-gen simulate", file, ...(failed ? ["--fail", quoted(failed)] : []), ...partitions].join(" ");
  }
  if (Object.hasOwn(tabs, tab)) return `rancher-gen ${tabs[tab]} ${file}${tab === "files" ? " --out rendered" : ""}`;
  return `rancher-gen ${about?.includes("~") ? "flows" : "show"} ${file}`;
}

// Answers

/** @param {Cell} own @returns {Node | string} */
function cell(own) {
  if (typeof own === "string") return own;
  if (Array.isArray(own)) return element("span", { class: "list" }, ...own.map((one) => element("span", {}, cell(one))));
  if ("code" in own) return element("code", { class: "lines" }, own.code);
  if ("question" in own) return element("a", { href: link(own.question) }, own.text);
  if ("failure" in own) {
    const state = switchedOff().includes(own.failure) ? "on" : "off";
    return element("a", { href: toggled(own.failure) }, `Switch ${own.text} ${state} on the map`);
  }
  return element("span", {}, ...own.message.split(/`([^`]+)`/).map((text, at) => (at % 2 ? element("code", {}, text) : text)));
}

/** @param {Block} own */
function table({ form, heading, columns = [], rows }) {
  const hasRowHeadings = form === "grid" || !columns.length;
  /** @param {Cell} one @param {number} at */
  const entry = (one, at) => {
    const isShort = typeof one === "string" && one.length < 12;
    const content = Array.isArray(one) && form === "grid" ? one.map((part) => element("span", {}, cell(part))) : [cell(one)];
    return at === 0 && hasRowHeadings ? element("th", { scope: "row" }, ...content) : element("td", isShort ? { class: "short" } : {}, ...content);
  };
  const head = element("thead", {}, element("tr", {}, ...columns.map((name) => element("th", { scope: "col" }, name))));
  const body = element("tbody", {}, ...rows.map((row) => element("tr", {}, ...row.map(entry))));
  const whole = element("table", {}, ...(columns.length ? [head] : []), body);
  return element("div", { class: "scroll", tabindex: "0", role: "group", "aria-label": heading || "Table" }, whole);
}

/** A rendered page links to the files beside it, and a served page asks for their text. @param {Block} own */
function files({ heading = "", rows }) {
  const items = rows.map(([name]) => {
    const path = `${heading}${name}`.split("/").map(encodeURIComponent).join("/");
    const onDisk = heading === "docs/" ? path.slice(heading.length) : `../${path}`;
    return element("li", {}, element("a", { href: data.served ? `#file=${path}` : onDisk }, cell(name)));
  });
  return element("ul", {}, ...items);
}

/** @param {Block} own */
function block(own) {
  const section = element("section", { class: `${own.form} ${own.tone ?? ""}` });
  if (own.heading) section.append(element("h3", {}, own.form === "files" ? `Files in ${own.heading}` : own.heading));
  if (own.form === "table" || own.form === "grid") section.append(table(own));
  else if (own.form === "files") section.append(files(own));
  else if (own.form === "listing") section.append(element("pre", { tabindex: "0" }, cell(own.rows[0][0])));
  else section.append(...own.rows.map((row) => element("p", {}, ...row.map(cell))));
  if (own.path?.length) {
    const button = element("button", { "aria-pressed": "false" }, "Draw this path");
    button.onclick = () => {
      for (const other of byId("answer").querySelectorAll("[aria-pressed]")) other.setAttribute("aria-pressed", `${other === button}`);
      draw(own.path);
    };
    section.append(button);
  }
  return section;
}

/** @param {string} text */
function commandLine(text) {
  const button = element("button", { "aria-label": "Copy the command" }, "Copy");
  button.onclick = async () => {
    await navigator.clipboard.writeText(text);
    button.textContent = "Copied";
  };
  button.hidden = !navigator.clipboard;
  return element("div", { class: "command" }, element("code", { class: "lines" }, text), button);
}

/** @param {string} asked @param {Panel | null} panel */
function article(asked, panel) {
  const advice = data.served ? "This command answers it:" : "`rancher-gen serve FILE` answers every question, and so does this command:";
  const { title, subtitle, tone = "", blocks = [] } = panel ?? { title: "This page does not hold the answer", tone: "doubt" };
  return element(
    "article",
    {},
    element("h2", { class: tone }, title),
    ...(subtitle ? [element("p", { class: "subtitle" }, subtitle)] : []),
    ...(panel ? [] : [element("p", {}, cell({ message: advice }))]),
    ...(asked.startsWith("from=") && switchedOff().length ? [element("p", { class: "card doubt" }, IGNORES_FAILURES)] : []),
    ...blocks.map(block),
    commandLine(command(asked)),
  );
}

// The map

/** Changes an attribute, or the text if `name` is empty, until the next question.
 * @param {Element | null} target @param {string} name @param {string} value */
function change(target, name, value) {
  if (!target) return;
  /** @param {string} text */
  const set = (text) => (name ? target.setAttribute(name, text) : (target.textContent = text));
  const before = (name ? target.getAttribute(name) : target.textContent) ?? "";
  changes.push(() => set(before));
  set(value);
}

/** @param {Element | null} target @param {string} name */
const addClass = (target, name) => change(target, "class", `${target?.getAttribute("class")} ${name}`);

/** @param {string[]} [path] */
function draw(path = []) {
  [...byId("path").children].forEach((line, at) => line.setAttribute("d", path[at] ?? ""));
  byId("path").classList.toggle("blocked", Boolean(path[2]));
}

/** @param {(Panel | null)[]} panels */
function mark(panels) {
  for (const undo of changes.reverse()) undo();
  changes = [];
  draw();
  for (const { marks = [], texts = [] } of panels.flatMap((panel) => panel ?? [])) {
    for (const [id, name] of marks) addClass(byId(id), name);
    for (const [id, text] of texts) change(byId(id), "", text);
  }
  for (const own of onMap("[data-column], [data-zone]")) {
    const isOff = byId(own.getAttribute("data-column") ?? own.getAttribute("data-zone") ?? "").classList.contains("off");
    if (own.tagName !== "use") {
      if (isOff) addClass(own, "off");
    } else if (isOff || own.closest(".lost")) {
      change(own, "href", isOff ? "#failed" : "#lost");
    }
  }
  // Arrows share their lines. A line that a working flow uses must not look lost, so the lost ones go below.
  for (const own of onMap(".arrow.cut")) onMap(".arrow")[0].before(own);
  const off = switchedOff();
  for (const own of onMap(".switch")) own.setAttribute("aria-checked", `${!off.includes(own.getAttribute("data-failure") ?? "")}`);
  if (off.length) for (const own of onMap("a")) change(own, "href", link((own.getAttribute("href") ?? "").slice(1)));
}

/** Keeps a copy of the zones' and nodes' names in view while the map is scrolled. */
function pinHeadings() {
  if (!byId("scroller").scrollTop) return byId("headings").replaceChildren();
  const map = onMap("svg")[0];
  const copy = /** @type {Element} */ (map.cloneNode());
  copy.append(...onMap("svg > :is(rect, text:not(.ports), .zone, .column)").map((own) => own.cloneNode(true)));
  copy.setAttribute("height", map.getAttribute("data-heading") ?? "");
  copy.setAttribute("viewBox", `0 0 ${map.getAttribute("width")} ${copy.getAttribute("height")}`);
  for (const own of copy.querySelectorAll("[id]")) own.removeAttribute("id");
  for (const own of copy.querySelectorAll("a, .switch")) own.setAttribute("tabindex", "-1");
  byId("headings").replaceChildren(copy);
}

/** Shows the answer to the question in the address. @param {boolean} isNew false if only the cluster changed */
async function show(isNew) {
  const { about, file, from, to, port, tab } = Object.fromEntries(selection());
  const failures = question({ fail: switchedOff().join(",") });
  const asked = question({ file }) || question({ tab }) || question({ from, to, port }) || question({ about }) || failures;
  const own = ++turn;
  const [panel, outcome] = await Promise.all([answer(asked), failures && failures !== asked ? answer(failures) : null]);
  const further = panel?.also ? await answer(panel.also) : null;
  if (own !== turn) return;

  const result = failures === asked ? panel : outcome;
  mark([result, panel]);
  if (failures && !result?.marks?.length) addClass(onMap("svg")[0], "unanswered");
  pinHeadings();
  byId("simulation").hidden = !failures;
  const summary = element("a", { href: link(failures) }, result?.title ?? `${switchedOff().join(", ")}: no answer here`);
  byId("simulation").replaceChildren(element("strong", {}, "Simulation. "), summary, ". ", element("a", { href: "#" }, "Switch everything on"));

  const hadFocus = byId("answer").contains(document.activeElement);
  const currentTab = file ? "files" : (tab ?? "");
  document.body.classList.toggle("wide", Boolean(currentTab));
  for (const one of document.querySelectorAll("nav a")) {
    one.ariaCurrent = one.getAttribute("data-tab") === currentTab ? "page" : null;
  }
  byId("answer").replaceChildren(article(asked, panel), ...(panel?.also ? [article(panel.also, further)] : []));
  byId("answer").dataset.question = asked;
  /** @type {HTMLElement | null} */ (byId("answer").querySelector("[aria-pressed]"))?.click();
  if (hadFocus) byId("answer").focus({ preventScroll: true });
  if (!isNew) return;
  for (const [name, value] of Object.entries(from ? { from, to, port } : { from: panel?.word })) {
    const input = field("reach", name);
    if (input && (value || from)) input.value = value ?? "";
  }
  byId("side").scrollTop = 0;
  if (file) scrollTo(0, 0);
  byId("announcement").textContent = byId("answer").querySelector("h2")?.textContent ?? "";
  if (about && hadFocus) onMap(".row.selected .name, .column.selected text")[0]?.scrollIntoView({ block: "nearest", inline: "nearest" });
  // On a phone, the answer is below the map.
  if (about && !hadFocus) byId("answer").querySelector("h2")?.scrollIntoView({ block: "nearest" });
}

/** Lists the rows and nodes that contain the text of the search field, and dims the others. */
function search() {
  const text = (field("search", "text")?.value ?? "").trim().toLowerCase();
  const found = data.items.filter(([name, detail, , , more]) => `${name} ${detail} ${more}`.toLowerCase().includes(text));
  const ids = new Set(found.map(([, , id]) => id));
  onMap(".row").concat(onMap(".column")).forEach((own, at) => own.classList.toggle("dim", !ids.has(data.items[at][2])));
  if (!text) return void show(false);
  turn++;
  document.body.classList.remove("wide");
  const rows = found.slice(0, 100).map(([name, detail, id]) => [{ text: name, question: `about=${id}` }, detail]);
  const title = found.length === 1 ? "1 match" : `${found.length} matches`;
  const list = rows.length ? [block({ form: "table", columns: ["Name", "Description"], rows })] : [];
  byId("answer").replaceChildren(element("article", {}, element("h2", {}, title), ...list));
  byId("announcement").textContent = title;
}

function endSearch() {
  /** @type {HTMLFormElement} */ (byId("search")).reset();
  for (const own of onMap(".dim")) own.classList.remove("dim");
}

/** Goes to a link, even if it is the current one. @param {string} href */
function go(href) {
  endSearch();
  if (href === (location.hash || "#")) void show(true);
  else location.hash = href;
}

function prepare() {
  const words = [...new Set(data.items.map((item) => item[3]).filter(Boolean))];
  /** @param {string[]} values */
  const options = (values) => values.map((value) => element("option", { value }));
  byId("words").replaceChildren(...options(words));
  byId("servers").replaceChildren(...options([...data.domains, ...words]));
  const [map, { style }] = [onMap("svg")[0], byId("scroller")];
  for (const name of ["width", "height"]) style.setProperty(`--${name}`, map.getAttribute(name));
  style.setProperty("--grid", map.getAttribute("data-grid"));
}

/** Asks for changes of the file or of the running cluster, and replaces the parts that the server renders. */
async function follow() {
  while (data.served) {
    try {
      const version = await (await fetch("/version", { signal: AbortSignal.timeout(15_000) })).json();
      if (version !== data.served.version) {
        const page = new DOMParser().parseFromString(await (await fetch("/")).text(), "text/html");
        data = JSON.parse(byId("data", page).textContent ?? "");
        const focused = onMap("a, .switch").indexOf(/** @type {Element} */ (document.activeElement));
        for (const id of ["summary", "problems", "map", "legend"]) byId(id).replaceChildren(...byId(id, page).childNodes);
        /** @type {HTMLElement | undefined} */ (onMap("a, .switch")[focused])?.focus({ preventScroll: true });
        document.title = page.title;
        prepare();
        await show(false);
      }
      byId("offline").hidden = true;
    } catch {
      byId("offline").hidden = false;
    }
    await new Promise((resolve) => setTimeout(resolve, byId("offline").hidden ? 60 : 1000));
  }
}

/** Returns the link of the switch that an event belongs to. @param {Event} event */
function switchLink({ target }) {
  const word = target instanceof Element && target.closest(".switch")?.getAttribute("data-failure");
  return word ? toggled(word) : null;
}

addEventListener("hashchange", () => void show(true));
addEventListener("click", (event) => {
  const href = switchLink(event) ?? (event.target instanceof Element && event.target.closest("a")?.getAttribute("href"));
  if (!href || !href.startsWith("#") || event.ctrlKey || event.metaKey || event.shiftKey) return;
  event.preventDefault();
  go(href);
});
addEventListener("keydown", (event) => {
  const isTyping = event.target instanceof HTMLInputElement;
  const rows = /** @type {HTMLElement[]} */ (onMap(".row"));
  const row = rows.indexOf(/** @type {HTMLElement} */ (event.target));
  const href = switchLink(event);
  if (event.key === "Escape") go("#");
  else if (event.key === "/" && !isTyping) field("search", "text")?.focus();
  else if (href && (event.key === " " || event.key === "Enter")) go(href);
  else if (row >= 0 && event.key === "ArrowDown") rows[row + 1]?.focus();
  else if (row >= 0 && event.key === "ArrowUp") rows[row - 1]?.focus();
  else return;
  event.preventDefault();
});
byId("scroller").onscroll = () => {
  if (byId("headings").hasChildNodes() !== byId("scroller").scrollTop > 0) pinHeadings();
};
document.getElementById("to-nodes")?.addEventListener("click", () => {
  // The names stay in view, so that the reader can tell the rows apart.
  const scroller = byId("scroller");
  const names = onMap(".band")[0].getBoundingClientRect().left + scroller.scrollLeft;
  scroller.scrollTo({ left: names - 4, behavior: "smooth" });
});
byId("search").oninput = search;
byId("search").onsubmit = (event) => {
  event.preventDefault();
  const first = byId("answer").querySelector("a");
  if (!field("search", "text")?.value || !first) return;
  first.focus();
  first.click();
};
byId("reach").onsubmit = (event) => {
  event.preventDefault();
  const [from, to, port] = ["from", "to", "port"].map((name) => field("reach", name)?.value.trim());
  // The stored answers are for URLs without a query.
  go(link(question({ from, to: to?.split("?")[0], port })));
};

prepare();
await show(true);
void follow();
