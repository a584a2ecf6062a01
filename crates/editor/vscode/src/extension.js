// Starts `agencysh lsp`, runs scripts in a terminal, and shows tests in the test explorer.

const { spawn } = require("node:child_process");
const path = require("node:path");
const readline = require("node:readline");
const vscode = require("vscode");
const { LanguageClient } = require("vscode-languageclient/node");

const TEST_FILES = "**/*_test.rhai";

/** @type {LanguageClient | undefined} */
let client;

function setting(name) {
  return vscode.workspace.getConfiguration("agencysh").get(name);
}

async function startServer() {
  const server = { command: setting("path"), args: ["lsp"] };
  const options = { documentSelector: [{ language: "rhai" }] };
  client = new LanguageClient("agencysh", "agencysh", server, options);

  try {
    await client.start();
  } catch (error) {
    const message = `The language server cannot be started: ${error.message}. Set "agencysh.path" to the program.`;
    vscode.window.showErrorMessage(message);
  }
}

async function stopServer() {
  const running = client;
  client = undefined;
  if (running?.isRunning()) await running.stop();
}

/** Runs the script of the active editor. */
async function runScript() {
  const document = vscode.window.activeTextEditor?.document;
  if (!document || document.isUntitled) return;

  const isSaved = (await document.save()) || !document.isDirty;
  if (!isSaved) return;

  const execution = new vscode.ProcessExecution(setting("path"), ["run", document.fileName], {
    cwd: path.dirname(document.fileName),
  });

  const name = path.basename(document.fileName);
  const task = new vscode.Task({ type: "agencysh" }, vscode.TaskScope.Workspace, name, "agencysh", execution);
  await vscode.tasks.executeTask(task);
}

/** Updates the tests of a file from its text. */
function readTests(controller, uri, text) {
  const id = uri.toString();
  const tests = [];
  text.split("\n").forEach((line, number) => {
    const name = /^fn (test_\w+)\s*\(/.exec(line)?.[1];
    if (!name) return;
    const test = controller.createTestItem(`${id}::${name}`, name, uri);
    test.range = new vscode.Range(number, 0, number, line.length);
    tests.push(test);
  });

  if (tests.length === 0) return controller.items.delete(id);

  const label = vscode.workspace.asRelativePath(uri);
  const file = controller.items.get(id) ?? controller.createTestItem(id, label, uri);
  file.children.replace(tests);
  controller.items.add(file);
}

function positionOf(failure) {
  return new vscode.Position(Math.max((failure.line ?? 1) - 1, 0), Math.max((failure.column ?? 1) - 1, 0));
}

/** Converts the failures of a test to messages in the editor. */
function messagesOf(result, uri) {
  return result.failures.map((failure) => {
    const hint = failure.hint ? `\nhint: ${failure.hint}` : "";
    const message = new vscode.TestMessage(`${failure.message}${hint}`);
    const isFile = failure.file && !failure.file.startsWith("<");
    const file = isFile ? vscode.Uri.file(path.resolve(path.dirname(uri.fsPath), failure.file)) : uri;
    message.location = new vscode.Location(file, positionOf(failure));
    return message;
  });
}

function appendOutput(run, text) {
  // the output is shown in a terminal, which needs carriage returns
  if (text) run.appendOutput(text.replace(/\r?\n/g, "\r\n"));
}

/** Passes a line of the report `jsonl` to the test run. `pending` has the tests without a result, by name. */
function reportLine(run, file, pending, line) {
  let event;
  try {
    event = JSON.parse(line);
  } catch {
    appendOutput(run, `${line}\n`);
    return;
  }

  const test = pending.get(event.test);
  if (!test) return;
  if (event.event === "test_began") run.started(test);
  if (event.event !== "test_ended") return;

  pending.delete(event.test);
  appendOutput(run, event.output);

  const durationMs = event.duration * 1000;
  if (event.verdict === "skipped") run.skipped(test);
  else if (event.verdict === "failed") run.failed(test, messagesOf(event, file.uri), durationMs);
  else run.passed(test, durationMs);
}

/** Runs all or some tests of a file. */
function runFile(run, file, tests, token) {
  const pending = new Map(tests.map((test) => [test.label, test]));
  const isWhole = tests.length === file.children.size;
  const paths = isWhole ? [file.uri.fsPath] : tests.map((test) => `${file.uri.fsPath}::${test.label}`);
  const args = ["test", ...paths, "--report", "jsonl", ...setting("testArguments")];

  tests.forEach((test) => run.enqueued(test));

  return new Promise((resolve) => {
    const program = spawn(setting("path"), args, { cwd: path.dirname(file.uri.fsPath) });
    const cancelled = token.onCancellationRequested(() => program.kill("SIGINT"));

    let errors = "";
    program.stderr.on("data", (data) => (errors += data));
    const lines = readline.createInterface({ input: program.stdout });
    lines.on("line", (line) => reportLine(run, file, pending, line));

    const finish = (problem) => {
      cancelled.dispose();
      // the file could not be loaded, or the program has ended early
      const message = new vscode.TestMessage(problem || "the test did not run");
      if (!token.isCancellationRequested) pending.forEach((test) => run.errored(test, message));
      resolve();
    };

    program.on("error", (error) => finish(error.message));
    program.on("close", () => finish(errors));
  });
}

async function runTests(controller, request, token) {
  const run = controller.createTestRun(request);
  const selected = request.include ?? [...controller.items].map(([, item]) => item);

  const files = new Map();
  for (const item of selected) {
    const file = item.parent ?? item;
    const tests = item.parent ? [item] : [...item.children].map(([, test]) => test);
    files.set(file, [...(files.get(file) ?? []), ...tests]);
  }

  for (const [file, tests] of files) {
    const included = tests.filter((test) => !request.exclude?.includes(test));
    if (!token.isCancellationRequested && included.length > 0) await runFile(run, file, included, token);
  }
  run.end();
}

async function readFile(controller, uri) {
  const content = await vscode.workspace.fs.readFile(uri);
  readTests(controller, uri, Buffer.from(content).toString());
}

function readDocument(controller, document) {
  if (document.uri.path.endsWith("_test.rhai")) readTests(controller, document.uri, document.getText());
}

async function findFiles(controller) {
  const files = await vscode.workspace.findFiles(TEST_FILES, "**/{target,node_modules}/**");
  await Promise.all(files.map((uri) => readFile(controller, uri)));
}

/** Sets up the test explorer, and keeps it up to date with files and open documents. */
function createTests(context) {
  const controller = vscode.tests.createTestController("agencysh", "agencysh");

  controller.resolveHandler = (item) => (item ? undefined : findFiles(controller));
  controller.refreshHandler = () => findFiles(controller);
  const { Run } = vscode.TestRunProfileKind;
  controller.createRunProfile("Run", Run, (request, token) => runTests(controller, request, token), true);

  const watcher = vscode.workspace.createFileSystemWatcher(TEST_FILES);
  watcher.onDidDelete((uri) => controller.items.delete(uri.toString()));
  watcher.onDidCreate((uri) => readFile(controller, uri));

  const update = (document) => readDocument(controller, document);
  vscode.workspace.textDocuments.forEach(update);

  context.subscriptions.push(
    controller,
    watcher,
    vscode.workspace.onDidOpenTextDocument(update),
    vscode.workspace.onDidChangeTextDocument((event) => update(event.document)),
  );
}

async function activate(context) {
  context.subscriptions.push(
    vscode.commands.registerCommand("agencysh.run", runScript),
    vscode.commands.registerCommand("agencysh.restart", async () => {
      await stopServer();
      await startServer();
    }),
  );
  createTests(context);
  await startServer();
}

module.exports = { activate, deactivate: stopServer };
