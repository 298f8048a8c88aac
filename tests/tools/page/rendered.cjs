// Tests rendered pages: rendered.cjs CHECK FILE FOLDER [FILE FOLDER]...
const assert = require("node:assert/strict");
const { existsSync } = require("node:fs");
const { fileURLToPath } = require("node:url");
const { answerTo, assertAccessible, assertLegible, inBrowser, run } = require("./checks.cjs");
const questions = require("./questions.cjs");

/** Returns the size of the map on the screen, relative to its natural size. @param {import("playwright-core").Page} page */
const scaleOf = (page) => page.$eval("#map svg", (map) => map.getScreenCTM().a);

const checks = {
  async answers(page, file) {
    await page.setViewportSize({ width: 1440, height: 900 });
    await questions(page, file);
    await page.keyboard.press("Escape");
    await answerTo(page, "");
    assert.ok(await page.$eval("#scroller", (own) => own.clientWidth > 0 && own.scrollWidth <= own.clientWidth), `the map of ${file} is cut off`);
    await assertAccessible(page);
    for (const question of ["tab=files", (await page.getAttribute(".column a", "href")).slice(1)]) {
      await page.goto(new URL(`#${question}`, page.url()).href);
      await answerTo(page, question);
      const links = await page.$$eval(".files a", (all) => all.map((own) => own.href));
      assert.ok(links.length > 3);
      assert.deepEqual(links.filter((link) => !existsSync(fileURLToPath(link))), []);
    }
    await checks.layout(page);
  },

  async layout(page) {
    await page.keyboard.press("Escape");
    await answerTo(page, "");
    await assertLegible(page);
    await page.goto(new URL("map.svg", page.url()).href);
    await assertLegible(page);
    assert.equal(await page.locator("script, a").count(), 0);
  },

  // For the fixture SITES.
  /** @param {import("playwright-core").Page} page @param {string} file */
  async domains(page, file) {
    for (const [text, names] of [["shop.example.com", ["api", "web"]], ["www.example", ["web"]], ["/api", ["api"]]]) {
      await page.fill("[name=text]", text);
      assert.deepEqual((await page.locator(".row:not(.dim) .name").allTextContents()).sort(), names, text);
    }
    await page.fill("[name=from]", "internet");
    await page.fill("[name=to]", "shop.example.com/api?page=2&tab=files");
    await page.press("[name=to]", "Enter");
    const answer = await answerTo(page, "from=internet&to=shop.example.com/api");
    assert.deepEqual([answer.title, run(answer, file).code], ["Yes", 0]);
    assert.deepEqual(await page.locator(".row.selected .name").allTextContents(), ["internet", "api"]);
    await page.fill("[name=to]", "shop.example.com/q&tab=files");
    await page.press("[name=to]", "Enter");
    const { command } = await answerTo(page, "from=internet&to=shop.example.com/q&tab=files");
    assert.equal(command, "rancher-gen reach FILE internet 'shop.example.com/q&tab=files'");
    await checks.layout(page);
  },

  /** @param {import("playwright-core").Page} page */
  async phone(page) {
    await page.setViewportSize({ width: 390, height: 844 });
    await page.reload();
    await answerTo(page, "");
    /** Returns the elements that are not within the width of the screen. @param {string} selector */
    const cutOff = (selector) => page.$$eval(selector, (all) => {
      const isCut = ({ left, right }) => left < 0 || right > innerWidth;
      return all.length ? all.filter((own) => isCut(own.getBoundingClientRect())).map((own) => own.textContent) : ["nothing"];
    });
    for (const selector of [".arrow", ".name", ".row .findings, .ports.end", "#legend li"]) assert.deepEqual(await cutOff(selector), [], selector);
    assert.ok((await scaleOf(page)) > 0.85);
    await assertAccessible(page);
    await page.click("#to-nodes");
    await page.waitForFunction(() => document.querySelector("#c0 rect").getBoundingClientRect().right < innerWidth);
  },

  // A reader can follow an arrow if all arrows that share any of its lines have the same client, or all have the same server.
  /** @param {import("playwright-core").Page} page */
  async flows(page) {
    await page.setViewportSize({ width: 1440, height: 900 });
    const arrows = await page.$$eval(".arrow", (all) => all.map((arrow) => {
      const line = arrow.querySelector("path");
      const heights = [0, line.getTotalLength()].map((length) => Math.round(line.getPointAtLength(length).y));
      return { rows: arrow.getAttribute("href").slice("#about=".length).split("~"), heights };
    }));
    assert.ok(arrows.length > 10);
    for (const { rows, heights } of arrows) {
      const sharing = arrows.filter((other) => other.heights.some((y) => heights.some((own) => Math.abs(own - y) < 8)));
      assert.ok([0, 1].some((end) => sharing.every((other) => other.rows[end] === rows[end])), rows.join(" to "));
    }
    assert.ok((await scaleOf(page)) > 0.85);
  },

  // For the shop.
  async keyboard(page) {
    await page.keyboard.press("/");
    await page.keyboard.type("postgres");
    assert.deepEqual(await page.locator(".row:not(.dim) .name").allTextContents(), ["db"]);
    await page.keyboard.press("Enter");
    assert.equal((await answerTo(page, "about=service:db")).title, "db");
    await page.focus('.switch[data-failure="data"]');
    await page.keyboard.press("Space");
    await answerTo(page, "fail=data");
    await page.focus("#r1");
    await page.keyboard.press("ArrowDown");
    await page.keyboard.press("Enter");
    await answerTo(page, "about=service:web");
    await page.reload();
    await answerTo(page, "about=service:web");
    assert.equal(await page.textContent("#announcement"), "web");
    assert.deepEqual(await page.locator(".row.lost .name").allTextContents(), ["proxy", "web", "worker", "db", "redis"]);

    await page.fill("[name=to]", "db");
    await page.press("[name=to]", "Enter");
    await answerTo(page, "from=web&to=db");
    assert.match(await page.textContent("#answer"), /ignores what is switched off/);

    const states = [["about=service:web", 380, "dark"], ["fail=app-1,data", 800, "light"], ["from=internet&to=db", 1500, "dark"], ["tab=connections", 380, "light"], ["tab=failures", 1500, "dark"]];
    for (const [question, width, colorScheme] of states) {
      await page.setViewportSize({ width, height: 800 });
      await page.emulateMedia({ colorScheme });
      await page.goto(new URL(`#${question}`, page.url()).href);
      await answerTo(page, question);
      await assertAccessible(page);
      assert.ok(await page.evaluate(() => document.body.scrollWidth <= innerWidth), question);
    }

    // A question that the page does not hold must not look like "nothing is lost".
    await page.goto(new URL("#fail=data,web", page.url()).href);
    const unknown = await answerTo(page, "fail=data,web");
    assert.deepEqual([unknown.title, unknown.command], ["This page does not hold the answer", "rancher-gen simulate FILE --fail data,web"]);
    assert.equal(await page.locator("#map .status:visible").count(), 0);
    await page.emulateMedia({ media: "print" });
    assert.deepEqual([await page.isVisible("nav"), await page.isVisible("#map svg")], [false, true]);
  },

  // The title, a rule's purpose and the reason of an `allow` are TEXT.
  async text(page) {
    const text = process.env.TEXT;
    assert.deepEqual([await page.textContent("h1"), await page.title()], [text, text]);
    for (const question of ["about=pool:box", "tab=findings"]) {
      await page.goto(new URL(`#${question}`, page.url()).href);
      assert.ok((await answerTo(page, question)).sections.some((own) => own.text.includes(text)), question);
    }
    await page.goto(new URL(`#from=${encodeURIComponent("<img src=x>'")}&to=box`, page.url()).href);
    assert.equal((await answerTo(page, "from=<img src=x>'&to=box")).command, "rancher-gen reach FILE '<img src=x>'\\''' box");
    assert.deepEqual([await page.locator("img").count(), await page.locator("script").count()], [0, 2]);
    await checks.layout(page);
  },
};

inBrowser("file://", async (page) => {
  const [check, ...paths] = process.argv.slice(2);
  for (let at = 0; at < paths.length; at += 2) {
    await page.goto(`file://${paths[at + 1]}/docs/index.html`);
    await answerTo(page, "");
    await checks[check](page, paths[at]);
  }
});
