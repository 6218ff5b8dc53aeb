using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Unicode;
using ActorCluster.Core.Sagas;
using ActorCluster.Sagas.Running;

namespace ActorCluster.Sagas;

/// <summary>Sagas in JSON, as the HTTP interface shows them and as events carry them.</summary>
internal static class SagaJson
{
    private const int MaxDepth = 56;

    /// <summary>All of a saga: id, definition, status, steps, where it is, input, outputs by step, history.</summary>
    public static JsonObject Of(SagaState saga)
    {
        var json = Summary(saga);
        json["steps"] = new JsonArray([.. saga.Steps.Select(step => JsonValue.Create(step))]);
        json["step"] = saga.Steps[saga.Step];
        json["attempt"] = saga.Attempt;
        json["dueUnixMs"] = saga.DueUnixMs;
        json["startedUnixMs"] = saga.StartedUnixMs;
        json["changedUnixMs"] = saga.ChangedUnixMs;
        json["history"] = new JsonArray([.. saga.History.Select(each => new JsonObject
        {
            ["atUnixMs"] = each.AtUnixMs,
            ["step"] = saga.Steps[each.Step],
            ["attempt"] = each.Attempt,
            ["compensating"] = each.Compensating,
            ["outcome"] = each.Outcome,
            ["error"] = each.Error,
        })]);
        if (!saga.IsEnded)
            json["next"] = new JsonArray([.. Next(saga).Select(open => Of(saga, open))]);
        if (saga.Flow is { Children.Count: > 0 } flow)
            json["children"] = new JsonArray([.. flow.Children.Select(child => JsonValue.Create(child))]);
        return json;
    }

    /// <summary>
    /// What is worth knowing of a saga that has begun or ended; <c>error</c> is why it was undone, where it was, and <c>stuck</c> why it is.
    /// </summary>
    public static JsonObject Summary(SagaState saga) => Summary(saga, EventDetail.All);

    internal static JsonObject Summary(SagaState saga, EventDetail detail)
    {
        var withOutputs = detail == EventDetail.All;
        var outputs = withOutputs ? Outputs(saga) : [];
        var summary = new JsonObject
        {
            ["id"] = saga.Id,
            ["definition"] = saga.Definition,
            ["status"] = StatusWord(saga.Status),
            ["input"] = detail == EventDetail.WithoutInput ? null : Parse(saga.Input),
            ["outputs"] = new JsonObject(outputs.Select(output => KeyValuePair.Create(output.Step, Parse(output.Json)))),
            ["error"] = ErrorOf(saga),
        };
        if (saga.Flow is not null)
            summary["version"] = saga.Version;
        if (saga.Flow?.Plan.Parent is { } parent)
            summary["parent"] = parent;
        if (saga.Status == SagaStatus.Stuck)
            summary["stuck"] = WhyStuck(saga);
        if (!withOutputs)
            summary["outputsLeftOut"] = true;
        if (detail == EventDetail.WithoutInput)
            summary["inputLeftOut"] = true;
        return summary;
    }

    /// <summary>A status as one lower-case word: running, compensating, completed, compensated, stuck.</summary>
    public static string StatusWord(SagaStatus status) => status.ToString().ToLowerInvariant();

    internal static string WaitWord(SagaWait wait) => wait.ToString().ToLowerInvariant();

    /// <summary>Why a saga is undone; null if it is not.</summary>
    internal static string? ErrorOf(SagaState saga) =>
        saga.History.FirstOrDefault(each => each.Outcome is "failed" or "canceled") is { } failed
            ? $"{saga.Steps[failed.Step]}: {failed.Error}"
            : null;

    /// <summary>The step at which a stuck saga is, and what happened to it.</summary>
    internal static string WhyStuck(SagaState saga) =>
        $"{saga.Steps[saga.Step]}: "
        + saga.History.LastOrDefault(each => each.Step == saga.Step && each.Outcome is "failed" or "stuck")?.Error;

    /// <summary>A step's output as it is stored: JSON as it is, any other text as a JSON string, nothing as nothing.</summary>
    internal static ReadOnlyMemory<byte> OutputOf(string text)
    {
        if (text.Length == 0)
            return default;
        var bytes = Encoding.UTF8.GetBytes(text);
        return IsJson(bytes) ? SagaText.Mend(bytes) : Encoding.UTF8.GetBytes(JsonText.Of(text));
    }

    /// <summary>Whether it is JSON, and no deeper than readers of a list of sagas allow it to be.</summary>
    internal static bool IsJson(ReadOnlyMemory<byte> bytes) => JsonText.IsJson(bytes.Span, MaxDepth);

    internal static IEnumerable<(string Step, ReadOnlyMemory<byte> Json)> Outputs(SagaState saga, int before = int.MaxValue) =>
        FlowRules.SucceededSteps(saga).TakeWhile(step => step < before).Select(step => (saga.Steps[step], saga.Outputs[step]));

    /// <summary>JSON as steps read it: what can be stored and not be read is mended.</summary>
    internal static ReadOnlyMemory<byte> Readable(ReadOnlyMemory<byte> json) =>
        SagaText.Mend(Utf8.IsValid(json.Span) ? json : Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(json.Span)));

    /// <summary>Whether two texts say the same in JSON, whatever their spacing and the order of their fields.</summary>
    internal static bool MeanTheSame(ReadOnlyMemory<byte> one, ReadOnlyMemory<byte> other)
    {
        if (!IsJson(one) || !IsJson(other))
            return one.Span.SequenceEqual(other.Span);
        using var first = JsonDocument.Parse(Readable(one));
        using var second = JsonDocument.Parse(Readable(other));
        return JsonElement.DeepEquals(first.RootElement, second.RootElement);
    }

    private static IReadOnlyList<OpenStep> Next(SagaState saga) =>
        saga.Flow is { Gate: not SagaWait.None } flow ? [new OpenStep(0, 1, saga.DueUnixMs, flow.Gate)] : FlowRules.OpenSteps(saga);

    private static JsonObject Of(SagaState saga, OpenStep open) => new()
    {
        ["step"] = saga.Steps[open.Step],
        ["attempt"] = open.Attempt,
        ["compensating"] = open.Compensating,
        ["dueUnixMs"] = open.DueUnixMs,
        ["waiting"] = open.Wait == SagaWait.None ? null : WaitWord(open.Wait),
        ["subject"] = (open.Wait, saga.Flow?.Plan.Subscriptions.FirstOrDefault(each => each.Step == open.Step)) switch
        {
            (SagaWait.Signal, { } signal) => signal.Name,
            (SagaWait.Event, { } wanted) => $"{wanted.Topic}/{wanted.Name}/{wanted.Key}",
            (SagaWait.Child, _) => StepDecision.ChildId(saga, open.Step),
            _ => null,
        },
    };

    // A saga that was started past this class may hold anything; it must not keep the others from being shown.
    private static JsonNode? Parse(ReadOnlyMemory<byte> json) =>
        json.IsEmpty ? null : IsJson(json) ? JsonNode.Parse(Readable(json).Span) : JsonValue.Create(Encoding.UTF8.GetString(json.Span));
}
