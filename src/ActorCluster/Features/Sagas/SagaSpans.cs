using System.Diagnostics;
using ActorCluster.Core.Sagas;
using ActorCluster.Telemetry;

namespace ActorCluster.Sagas;

/// <summary>The spans of sagas that were started within a trace.</summary>
internal static class SagaSpans
{
    /// <summary>Begins the span of a saga's start; null where nobody listens, or the caller is in no trace.</summary>
    public static Activity? BeginStart(string id, SagaDefinition definition) =>
        Traces.Begin(ActivityKind.Producer, "start", definition.Name)
            ?.SetTag("actorcluster.saga.id", id)
            .SetTag("actorcluster.saga.definition", definition.Name);

    /// <summary>Begins the span of an attempt at a step; null where nobody listens, or the saga is in no trace.</summary>
    /// <param name="saga">The saga, at the step.</param>
    /// <param name="isCall">The step is an HTTP call.</param>
    /// <param name="compensating">It is the step's compensation.</param>
    public static Activity? BeginAttempt(SagaState saga, bool isCall, bool compensating)
    {
        if (saga.Trace is not { } trace || !Traces.Source.HasListeners())
        {
            return null;
        }

        var (step, kind) = (saga.Steps[saga.Step], isCall ? ActivityKind.Client : ActivityKind.Internal);
        return Traces.Begin(trace, kind, $"{(compensating ? "compensate" : "run")} {saga.Definition}/{step}")
            ?.SetTag("actorcluster.saga.id", saga.Id)
            .SetTag("actorcluster.saga.definition", saga.Definition)
            .SetTag("actorcluster.saga.step", step)
            .SetTag("actorcluster.saga.attempt", saga.Attempt);
    }

    /// <summary>Says which HTTP call a step makes. User names, passwords and what stands in a query are left out.</summary>
    public static void Describe(this Activity? span, HttpMethod method, Uri url) =>
        span?.SetTag("http.request.method", method.Method)
            .SetTag("url.full", url.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped))
            .SetTag("server.address", url.Host)
            .SetTag("server.port", url.Port);
}
