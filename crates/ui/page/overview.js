/** The cluster at a glance: findings, servers, agents. */

import { html, useEffect } from "./html.js";
import { at, members } from "./tree.js";
import { count, duration, plain, timestamp } from "./text.js";
import { link } from "./route.js";
import { absolute, subject } from "./findings.js";
import { Copy, Icon, Path } from "./parts.js";

export function Overview({ model, tree, servers, shards, logs, isLatest, now, params }) {
    const { show } = params;
    useEffect(() => document.getElementById(show)?.scrollIntoView({ block: "center" }), [show, !model.findings]);
    const target = at(tree, "arango", "Target");
    const failedJobs = members(at(target, "Failed")).length;
    const jobs = members(at(target, "ToDo")).length + members(at(target, "Pending")).length;
    const databases = members(at(tree, "arango", "Plan", "Databases")).length;
    const good = servers.filter(server => server.status === "GOOD").length;
    const healthy = rows => rows.filter(row => row.trouble === 0).length;
    return html`<div class="page">
        <${Headline} ...${{ model, isLatest }} />
        <ul class="tiles">
            <${Tile} href=${link("overview", { show: "Servers" })} label="Servers healthy" part=${good} whole=${servers.length} />
            <${Tile} href=${link("shards", { trouble: healthy(shards) < shards.length ? 1 : null })} label="Shards in sync" part=${healthy(shards)} whole=${shards.length} />
            ${logs.length > 0 && html`<${Tile} href=${link("logs")} label="Replicated logs healthy" part=${healthy(logs)} whole=${logs.length} />`}
            <${Tile} href=${link("tree", { path: "/arango/Plan/Databases" })} label=${databases === 1 ? "Database" : "Databases"} part=${databases} />
            <${Tile} href=${link("tree", { path: "/arango/Target" })} label=${failedJobs ? `Jobs open, ${failedJobs} failed` : "Jobs open"} part=${jobs} />
        </ul>
        <${Findings} findings=${model.findings} tree=${model.tree} shown=${show} />
        <${Servers} ...${{ servers, shards, logs, now }} />
        ${model.agency && !model.findings_error && html`<${Agents} agency=${model.agency} />`}
    </div>`;
}

const Tile = ({ href, label, part, whole }) => html`<li><a class="tile" href=${href}>
    <strong>${part.toLocaleString("en")}${whole > 0 && html`<small> / ${whole.toLocaleString("en")}</small>`}</strong>
    <span>${label}</span>
    ${whole > 0 && html`<span class=${`meter ${part < whole ? "bad" : ""}`}><span style=${{ width: `${100 * part / whole}%` }}></span></span>`}
</a></li>`;

/** Maximum number of paths that a finding lists. */
const MAX_PATHS = 200;

function Headline({ model, isLatest }) {
    const { findings, findings_error: problem } = model;
    const worst = findings?.[0]?.severity;
    const title = problem ? "The diagnosis failed" : !findings ? "Diagnosing…"
        : findings.length === 0 ? "No problems found" : `${count(findings.length, "problem")} found`;
    const scope = isLatest || !findings ? "" : " in the latest state";
    return html`<div class="headline">
        <h1><${Icon} name=${problem ? "warning" : worst ?? (findings ? "good" : "notice")} />${title}${scope}</h1>
        ${problem && !model.problem && html`<p class="muted">${plain(problem, 1000)}</p>`}
    </div>`;
}

const Findings = ({ findings, tree, shown }) => findings?.length > 0 && html`<section class="findings">
    <h2>Problems</h2>
    <ol>${findings.map(finding => html`<${Finding} key=${finding.id + finding.path + finding.explanation} ...${{ finding, tree, shown }} />`)}</ol>
</section>`;

function Finding({ finding, tree, shown }) {
    const { severity, path, paths, consequence, cause, next_step: nextStep, id, transaction } = finding;
    const [name, href] = subject(tree, path);
    const others = paths.filter(other => other !== path);
    const command = () => `agencysh txn <<< '${JSON.stringify(transaction).replaceAll("'", "'\\''")}'`;
    return html`<li id=${path} class=${path === shown ? "shown" : ""}>
        <${Icon} name=${severity} />
        <div>
            <h3><span class="visually-hidden">${severity}: </span><a href=${href}><bdi>${plain(name, 150)}</bdi></a><small>${id}</small></h3>
            <p><bdi>${plain(`${consequence}: ${cause}`, 500)}</bdi></p>
            <p>Next: <bdi>${plain(nextStep, 300)}</bdi></p>
            <div class="details">
                <${Path} path=${absolute(path)} />
                ${others.length > 0 && html`<details><summary>${count(others.length, "more path")}</summary><ul>${others.slice(0, MAX_PATHS).map(other => html`<li key=${other}><${Path} path=${absolute(other)} /></li>`)}</ul></details>`}
                ${transaction && html`<details><summary>Suggested fix</summary><pre tabindex="0">${plain(command(), 20000)}</pre><${Copy} text=${command} label="Copy command" /></details>`}
            </div>
        </div>
    </li>`;
}

function Servers({ servers, shards, logs, now }) {
    const replicas = new Map(servers.map(server => [server.id, { leaders: 0, followers: 0 }]));
    for (const row of [shards, logs].flat()) {
        for (const [id, state] of row.replicas) {
            const counts = replicas.get(id);
            if (counts) counts[state === "leader" || state === "unconfirmed" ? "leaders" : "followers"] += 1;
        }
    }
    const age = since => since && now && now - timestamp(since) > 60000 ? `for ${duration(now - timestamp(since))}` : "";
    return html`<${Table} label="Servers" columns=${{ Server: "", Status: "", Role: "", Leaders: "number", Followers: "number", Version: "", Endpoint: "endpoint" }} rows=${servers.map(server => {
        const isDbserver = server.role === "DB-server";
        const { leaders, followers } = replicas.get(server.id);
        return [
            html`<a class="server-name" href=${isDbserver ? link("shards", { server: server.id }) : link("tree", { path: `/arango/Supervision/Health/${server.id}` })}><bdi>${plain(server.name, 60)}</bdi></a> ${server.name !== server.id && html`<small class="server-id" title=${plain(server.id)}>${plain(server.id, 60)}</small>`}`,
            html`<span class=${`status ${{ GOOD: "good", BAD: "warning", FAILED: "error" }[server.status] ?? ""}`}>${plain(server.status, 20)}</span> <small class="muted">${server.status === "GOOD" ? "" : age(server.since)}${server.maintenance ? ` maintenance until ${plain(server.maintenance)}` : ""}</small>`,
            server.role, isDbserver && leaders, isDbserver && followers, plain(server.version, 40), plain(server.endpoint),
        ];
    })} />`;
}

function Agents({ agency }) {
    const newest = Math.max(0, ...agency.agents.map(agent => agent.commit_index ?? 0));
    return html`<${Table} label="Agency" columns=${{ Agent: "", Status: "", Term: "number", "Commit index": "number", Behind: "number", Endpoint: "endpoint" }} rows=${agency.agents.map(agent => [
        html`<bdi class="server-name" title=${plain(agent.id)}>${plain(agent.id, 60)}</bdi>`,
        agent.reachable ? html`<span class=${`status ${agent.leading ? "good leader" : "good"}`}>${agent.leading ? "Leader" : "Follower"}</span>`
            : html`<span class="status error" title=${plain(agent.error, 500)}>Unreachable</span>`,
        agent.term, agent.commit_index?.toLocaleString("en"), typeof agent.commit_index === "number" && (newest - agent.commit_index).toLocaleString("en"), plain(agent.endpoint),
    ])} />`;
}

/** A table whose rows are cards on narrow screens. `columns` has a class for each heading. */
const Table = ({ label, columns, rows }) => rows.length > 0 && html`<section id=${label}><h2>${label}</h2><div class="table-frame" tabindex="0" role="region" aria-label=${label}><table>
    <thead><tr>${Object.entries(columns).map(([heading, type]) => html`<th class=${type}>${heading}</th>`)}</tr></thead>
    <tbody>${rows.map(cells => html`<tr>${Object.entries(columns).map(([heading, type], index) => html`<td class=${type} data-label=${heading} title=${type === "endpoint" ? cells[index] : null}>${cells[index]}</td>`)}</tr>`)}</tbody>
</table></div></section>`;
