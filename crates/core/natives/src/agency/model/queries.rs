//! The questions that a script can ask a model.

use std::time::SystemTime;

use agencysh_client::AgencyClient;
use agencysh_model::{Transaction, Tree, paths};
use agencysh_runtime::argument;
use agencysh_runtime::prelude::*;
use agencysh_runtime::tree::to_tree;
use agencysh_store::path::array_above;
use serde_json::json;

use super::rows;
use crate::agency::reading::remember_if_secret;

#[natives("model")]
pub mod natives {
    /// A cluster at one moment.
    pub type Model = crate::Model;

    /// Returns the value at a path of the model's tree, or `()`.
    ///
    /// `model.get(path: string) -> any`
    ///
    /// `path` is as for `agency::get`. A map or an array is a `Tree`, see `json::tree`.
    /// Errors: `model.not_read`; `argument.invalid` (10) for a wildcard.
    ///
    /// ```rhai
    /// assert::equal(model::read(#{ arango: #{ Plan: #{ Version: 7 } } }).get("Plan/Version"), 7);
    /// ```
    fn get(model: &mut Model, path: &str) -> Result<Dynamic> {
        let path = AgencyClient::literal_path(path)?;
        model.evaluate(|tree| {
            // No precondition reaches into an array, so the answer rests on all of it.
            let holder = array_above(tree.root(), &path).unwrap_or(&path);
            let value = tree.get(holder).and_then(|value| value.at(&path[holder.len()..]));
            value
                .map(to_tree)
                .inspect(|value| remember_if_secret(&path, value))
                .unwrap_or_default()
        })
    }

    /// Returns the preconditions under which all answers that the model has given so far still hold.
    ///
    /// `model.preconditions() -> map`
    ///
    /// They are keyed by absolute path, as `agency::write` takes them. Each answer adds the values from which it was
    /// derived, and a diagnosis adds all that was read. The time, the agents and the state of a server's process are
    /// not in the tree, and so cannot be required.
    ///
    /// ```rhai
    /// let plan = model::read(#{ arango: #{ Plan: #{ Version: 7, Databases: #{} } } });
    /// plan.get("Plan/Version");
    /// assert::equal(plan.preconditions(), #{ "/arango/Plan/Version": #{ old: 7 } });
    /// ```
    fn preconditions(model: &mut Model) -> Dynamic {
        let required = lock(&model.reads).add_preconditions(Transaction::new(), &model.snapshot.tree.without_misses());
        from_json(required.preconditions().clone().into())
    }

    /// Returns why a new term would leave a replicated log without a working leader, or `()`.
    ///
    /// `model.election_problem(database: string, id: integer) -> string | ()`
    ///
    /// Internal: `log.bump_term` uses it.
    /// Errors: `model.not_read`.
    ///
    /// ```rhai
    /// let logs = #{ shop: #{ "12": #{ currentTerm: #{ leader: #{ serverId: "A" } } } } };
    /// let health = #{ A: #{ Status: "FAILED" } };
    /// let seen = model::read(#{ arango: #{ Plan: #{ ReplicatedLogs: logs }, Supervision: #{ Health: health } } });
    /// assert::contains(seen.election_problem("shop", 12), "is FAILED");
    /// ```
    fn election_problem(model: &mut Model, database: &str, id: INT) -> Result<Dynamic> {
        let problem = model.evaluate(|tree| tree.log(database, id.to_string().into())?.election_problem())?;
        Ok(problem.map_or(Dynamic::UNIT, Dynamic::from))
    }

    /// Returns why a replicated log could not become ready with a new Target, or `()`.
    ///
    /// `model.target_problem(database: string, target: map, leader: string | ()) -> string | ()`
    ///
    /// Internal: the methods of a log use it.
    /// `leader` is the id of a server that has to take over.
    /// Errors: `model.not_read`.
    ///
    /// ```rhai
    /// let target = #{ id: 12, config: #{ writeConcern: 2 }, participants: #{ A: #{} } };
    /// assert::contains(model::read(#{}).target_problem("shop", target, ()), "needs 2 participants");
    /// ```
    fn target_problem(model: &mut Model, database: &str, target: Map, leader: Dynamic) -> Result<Dynamic> {
        let leader = if leader.is_unit() {
            None
        } else {
            Some(argument::string(&leader, "the leader")?)
        };
        let target = Tree::from(to_json(&target.into())?);
        let problem = model.evaluate(|tree| tree.target_problem(database, &target.node("/"), leader.as_deref()))?;
        Ok(problem.map_or(Dynamic::UNIT, Dynamic::from))
    }

    /// Returns whether the supervision is in maintenance mode, whose end is compared with the cluster's clock.
    ///
    /// `model.is_in_maintenance() -> boolean`
    ///
    /// Errors: `model.not_read`.
    ///
    /// ```rhai
    /// assert(model::read(#{ arango: #{ Supervision: #{ Maintenance: "on" } } }).is_in_maintenance());
    /// ```
    fn is_in_maintenance(model: &mut Model) -> Result<bool> {
        model.evaluate(|tree| tree.maintenance(model.snapshot.now).is_active())
    }

    /// Returns the time of the model by the cluster's clock, in Unix seconds; `()` if it is unknown.
    ///
    /// `model.time() -> float | ()`
    ///
    /// For some paths of a `Cluster`, it is known only if they include `Supervision/Maintenance`.
    ///
    /// ```rhai
    /// let skew = model::read(cluster::current()).time() - time::now();
    /// assert(skew.abs() < 60);
    /// ```
    fn time(model: &mut Model) -> Dynamic {
        let since_1970 = model
            .snapshot
            .now
            .and_then(|now| now.duration_since(SystemTime::UNIX_EPOCH).ok());
        since_1970.map_or(Dynamic::UNIT, |time| time.as_secs_f64().into())
    }

    /// Returns the state of the agents.
    ///
    /// `model.agents() -> map`
    ///
    /// It has `leader_id` and `agents` as in the result of `agency::health`, and `supervision_disabled`. A dump of the
    /// tree alone has no agents.
    ///
    /// ```rhai
    /// let state = model::read(agency::current()).agents();
    /// assert::equal(state.agents.filter(|agent| agent.leading).map(|agent| agent.id), [state.leader_id]);
    /// ```
    fn agents(model: &mut Model) -> Dynamic {
        let mut state = json!(model.snapshot.agents);
        state["supervision_disabled"] = json!(model.snapshot.agents.is_supervision_disabled());
        from_json(state)
    }

    /// Lists the DB-servers and coordinators that are planned, are registered or have a health record.
    ///
    /// `model.servers() -> array`
    ///
    /// Each is a map of `id`, `short_name`, `role` (`dbserver` or `coordinator`), `status` (`GOOD`, `BAD`, `FAILED`),
    /// `endpoint`, `reboot_id`, `registered`, `maintenance` (its end), `accepts_shards`, and `shards` and `logs`, the
    /// numbers `led` and `followed` according to the Plan. Unknown values are `()`.
    /// Errors: `model.not_read`.
    ///
    /// ```rhai
    /// let health = #{ "PRMR-1": #{ ShortName: "DBServer0001", Status: "FAILED" } };
    /// let servers = model::read(#{ arango: #{ Supervision: #{ Health: health } } }).servers();
    /// let failed = servers.filter(|server| server.status == "FAILED");
    /// assert::equal(failed.map(|server| server.short_name), ["DBServer0001"]);
    /// ```
    fn servers(model: &mut Model) -> Result<Array> {
        model.evaluate(|tree| tree.known_servers().len())?;
        model.ask(rows::servers)
    }

    /// Lists the planned shards within the model's paths, with the servers that hold every write or may take over.
    ///
    /// `model.shards() -> array`
    ///
    /// Each is a map of `name`, `database`, `collection`, `collection_id`, `write_concern`, `log` (its id, or `()`).
    /// Ids of servers: `leader`; `planned`; `in_sync`; `complete_copies`, which are planned and hold every acknowledged
    /// write; `successors`, the followers that may lead all shards with the same `prototype` in `distributeShardsLike`.
    /// Its state: `job` (the id of a running one, or `()`), `locked`, `building`, `resigned`.
    /// `lags_behind_log` is true while the shard lists other servers than its replicated log has.
    /// Errors: `model.not_read`, `deadline.script`.
    ///
    /// ```rhai
    /// let report = #{ servers: ["A"], failoverCandidates: ["A", "C"] };
    /// let shard = model::read(#{ arango: #{
    ///     Plan: #{ Collections: #{ shop: #{ "7": #{ name: "orders", shards: #{ s8: ["A", "B", "C"] } } } } },
    ///     Current: #{ Collections: #{ shop: #{ "7": #{ s8: report } } } },
    /// } }).shards()[0];
    /// assert::equal([shard.in_sync, shard.complete_copies], [["A"], ["A", "C"]]);
    /// ```
    fn shards(run: &Run, model: &mut Model) -> Result<Array> {
        model.require_some_of(paths::PLAN_COLLECTIONS, "*/*/shards/*")?;
        model.ask(|tree| rows::shards(run, tree, &model.wanted))
    }

    /// Lists the planned replicated logs within the model's paths.
    ///
    /// `model.logs() -> array`
    ///
    /// Each is a map of `database`, `id`, `term`, `leader`, `established`, `participants`, `write_concern`, `voters`
    /// (the participants that would vote in an election, and may be elected), `required_votes`, `can_elect` (an
    /// election would succeed now), `readable` (its leader serves requests), `problem` (why it is not ready, or `()`)
    /// and `shards` (the names of those that it replicates).
    /// Errors: `model.not_read`.
    ///
    /// ```rhai
    /// let plan = #{ currentTerm: #{ term: 2 }, participantsConfig: #{ participants: #{ A: #{}, B: #{} } } };
    /// let logs = model::read(#{ arango: #{ Plan: #{ ReplicatedLogs: #{ shop: #{ "12": plan } } } } }).logs();
    /// assert::equal(logs.filter(|log| log.leader == ()).map(|log| log.id), ["12"]);
    /// ```
    fn logs(model: &mut Model) -> Result<Array> {
        model.require_some_of(paths::PLAN_LOGS, "*/*")?;
        model.ask(|tree| rows::logs(tree, &model.wanted))
    }
}
