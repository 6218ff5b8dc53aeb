using System.Text.Json;
using static ActorCluster.Http.RouteShapes;
using ReadModelReports = ActorCluster.Client.ReadModelReports;

namespace ActorCluster.Http;

/// <summary>What the OpenAPI document says of the routes outside <see cref="EventRoutes"/> and etcd's gateway.</summary>
internal static class RouteCatalog
{
    private static readonly QueryParameter Wait = new("wait", typeof(string)) { Description = "Waits for the saga's end: 30s, up to 10m" };
    private static readonly QueryParameter Version = new("version", typeof(long));
    private static readonly QueryParameter[] Level = [QueryParameter.OneOf("level", "one", "majority", "all"), "within"];
    private static readonly QueryParameter Format = QueryParameter.OneOf("format", "json", "csv");

    public static IReadOnlyDictionary<string, RouteDescription> All { get; } = new Dictionary<string, RouteDescription>
    {
        ["GET /livez"] = new("isLive", "Responds while the process runs", typeof(string)),
        ["GET /readyz"] = new("isReady", "Returns 200 if a linearizable read works through this node", typeof(string)),
        ["GET /status"] = new("getStatus", "Shows this node's own view", typeof(StatusReply)),
        ["GET /metrics"] = new("getMetrics", "Metrics for Prometheus", typeof(string)),
        ["GET /health"] = new("getHealth", "Health, as etcd reports it", typeof(HealthReply))
        {
            Query = [new("serializable", typeof(bool)), "exclude"],
            Statuses = [200, 503],
        },
        ["GET /version"] = new("getVersion", "The version of etcd's interface", typeof(VersionReply)),
        ["GET /v1/openapi.json"] = new("getOpenApi", "This document", typeof(JsonElement)),
        ["POST /v1/commands"] =
            new("executeCommand", "Runs several operations: all or none", typeof(Machine.Wire.Answer), typeof(Machine.Wire.Command)),

        ["POST /v1/sagas"] =
            new("startSaga", "Starts a saga; with wait, returns all of it", typeof(Either<Saga, SagaStarted>), typeof(StartSagaBody))
            {
                Query = [Wait],
                Headers = [new("Idempotency-Key", typeof(string)) { Description = "Without an id, the same key is the same saga" }],
                Statuses = [201],
            },
        ["GET /v1/sagas"] = new("listSagas", "Lists sagas, the newest first", typeof(SagaPage))
        {
            Query =
            [
                QueryParameter.OneOf("status", "running", "compensating", "completed", "compensated", "stuck"),
                "definition", "prefix", "parent", "since", "until",
                QueryParameter.OneOf("waiting", "start", "limit", "timer", "signal", "event", "child", "person"),
                "after", Version, new("limit", typeof(int)),
            ],
            IsRead = true,
        },
        ["GET /v1/sagas/{id}"] = new("getSaga", "Shows a saga", typeof(Saga)) { Query = [Wait], IsRead = true },
        ["DELETE /v1/sagas/{id}"] = new("deleteSaga", "Deletes a saga that has ended", typeof(SagaMoved)),
        ["POST /v1/sagas/{id}/retry"] = new("retrySaga", "Makes the next attempt now", typeof(SagaMoved)) { Query = ["undone"] },
        ["POST /v1/sagas/{id}/skip"] = new("skipSagaStep", "Skips a step; the body is its output", typeof(SagaMoved), typeof(JsonElement))
        {
            Query = [Required("step"), new("action", typeof(bool)) { Description = "true: refuse if the saga is being undone by now" }],
            IsBodyOptional = true,
        },
        ["POST /v1/sagas/{id}/cancel"] = new("cancelSaga", "Undoes a saga", typeof(SagaMoved)) { Query = ["reason"] },
        ["POST /v1/sagas/{id}/signal"] = new("signalSaga", "Sends a signal; the body is its data", typeof(SagaMoved), typeof(JsonElement))
        {
            Query = [Required("name")],
            IsBodyOptional = true,
        },
        ["POST /v1/sagas/{id}/mend"] = new("mendSaga", "Replaces the input or the URL of a step", typeof(SagaMoved), typeof(MendSagaBody)),
        ["GET /v1/schemas/saga.json"] =
            new("getSagaSchema", "The schema of definitions", typeof(JsonElement)) { MediaType = "application/schema+json" },

        ["GET /v1/query"] = new("query", "Runs one SELECT", typeof(QueryReply))
        {
            Query = [Required("sql"), new("maxRows", typeof(int)), Format],
            AlsoAs = "text/csv",
            IsRead = true,
        },
        ["POST /v1/query"] = new("queryWithParameters", "Runs one SELECT with parameters", typeof(QueryReply), typeof(QueryBody))
        {
            Query = [Format],
            AlsoAs = "text/csv",
            IsRead = true,
        },
        ["GET /v1/read-models"] = new("listReadModels", "Shows the read models of all members", typeof(ReadModelReports)),
        ["GET /v1/read-models/{name}"] = new("getReadModel", "Shows a read model at all members", typeof(ReadModelReports)),
        ["POST /v1/read-models/{name}/pause"] = new("pauseReadModel", "Pauses a read model", typeof(ReadModelReports)),
        ["POST /v1/read-models/{name}/resume"] = new("resumeReadModel", "Resumes a read model", typeof(ReadModelReports)),
        ["POST /v1/read-models/{name}/skip"] =
            new("skipReadModelEvent", "Skips the event at which it has failed", typeof(ReadModelReports)),
        ["POST /v1/read-models/{name}/rebuild"] =
            new("rebuildReadModel", "Builds new tables", typeof(ReadModelReports)) { Query = [new("force", typeof(bool))] },

        ["GET /v1/registers/{key}"] = new("getRegister", "Reads a register", typeof(RegisterReply)) { Failure = typeof(RegisterError) },
        ["PUT /v1/registers/{key}"] = new("setRegister", "Writes a register; the body is its value", typeof(RegisterReply), typeof(byte[]))
        {
            Query = [Version],
            IsBodyOptional = true,
            Failure = typeof(RegisterError),
        },
        ["DELETE /v1/registers/{key}"] =
            new("deleteRegister", "Deletes a register", typeof(RegisterReply)) { Query = [Version], Failure = typeof(RegisterError) },

        ["GET /v1/shared"] = new("listShared", "Lists the shared data", typeof(SharedNames)),
        ["GET /v1/shared/counters/{name}"] = new("getCounter", "Reads a counter", typeof(CounterReply)) { Query = Level },
        ["POST /v1/shared/counters/{name}"] =
            new("changeCounter", "Changes a counter", typeof(CounterReply), typeof(CounterBody)) { Query = Level, Statuses = [200, 202] },
        ["GET /v1/shared/flags/{name}"] = new("getFlag", "Reads a flag", typeof(FlagReply)) { Query = Level },
        ["POST /v1/shared/flags/{name}"] = new("enableFlag", "Enables a flag", typeof(FlagReply)) { Query = Level, Statuses = [200, 202] },
        ["GET /v1/shared/sets/{name}"] = new("getSet", "Reads a set", typeof(SetReply)) { Query = Level },
        ["POST /v1/shared/sets/{name}"] =
            new("changeSet", "Changes a set", typeof(SetReply), typeof(SetBody)) { Query = Level, Statuses = [200, 202] },
        ["GET /v1/shared/maps/{name}"] = new("getMap", "Reads a map", typeof(MapReply)) { Query = Level },
        ["POST /v1/shared/maps/{name}"] =
            new("changeMap", "Changes a map", typeof(MapReply), typeof(MapBody)) { Query = Level, Statuses = [200, 202] },

        ["GET /v1/breakers"] = new("listBreakers", "Lists this node's circuit breakers", typeof(BreakersReply)),
        ["POST /v1/breakers/{name}/isolate"] = new("isolateBreaker", "Holds a breaker open", typeof(BreakersReply)),
        ["POST /v1/breakers/{name}/reset"] = new("resetBreaker", "Closes a breaker", typeof(BreakersReply)),
    };

    private static QueryParameter Required(string name) => new(name, typeof(string)) { IsRequired = true };
}
