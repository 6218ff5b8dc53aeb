using System.Runtime.CompilerServices;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Schedules;

/// <inheritdoc />
internal sealed class SchedulesClient(ClusterCalls calls) : ISchedulesClient
{
    private const string Route = "/v1/schedules";

    public Task<Schedule> PutAsync(string name, ScheduleDefinition definition, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(definition);
        var timing = new ScheduleBody(
            definition.Cron, definition.TimeZone, (long?)definition.Every?.TotalMilliseconds, definition.StartAt?.ToString("O"),
            definition.EndAt?.ToString("O"), Overlap: Json.WordOf(definition.Overlap), Missed: Json.WordOf(definition.Missed));
        DeclaredTypes.Check(definition.Target.Declared, calls.Values);
        var request = new ApiRequest(HttpMethod.Put, PathOf(name), Json.Of(definition.Target.AddTo(timing, calls.Values)));
        return UnlessForeignAsync(name, SendAsync, cancellationToken);

        async Task<Schedule> SendAsync()
        {
            if (definition.Target.Kind == ScheduleTargetKind.Event)
            {
                await WriteClaims.RequireAsync(calls, definition.Target.Name, claims: false, cancellationToken).ConfigureAwait(false);
            }

            return await ChangeAsync(request, cancellationToken).ConfigureAwait(false);
        }
    }

    public async Task<Schedule?> GetAsync(string name, int next = 5, CancellationToken cancellationToken = default)
    {
        var path = FormattableString.Invariant($"{PathOf(name)}?next={next}");
        return await calls.FindAsync(path, cancellationToken).ConfigureAwait(false) is { } found ? Schedule.Of(found) : null;
    }

    public IAsyncEnumerable<Schedule> ListAsync(string prefix = "", CancellationToken cancellationToken = default) =>
        new ScopedSequence<Schedule>(EnumerateAsync(prefix, cancellationToken));

    private async IAsyncEnumerable<Schedule> EnumerateAsync(string prefix, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var path = $"{Route}?prefix={Uri.EscapeDataString(prefix)}";
        await foreach (var each in calls.ListAsync(path, "schedules", cancellationToken).ConfigureAwait(false))
        {
            yield return Schedule.Of(each);
        }
    }

    public Task<Schedule> PauseAsync(string name, CancellationToken cancellationToken = default) =>
        ChangeAsync(new(HttpMethod.Post, $"{PathOf(name)}/pause"), cancellationToken);

    public Task<Schedule> ResumeAsync(string name, CancellationToken cancellationToken = default) =>
        ChangeAsync(new(HttpMethod.Post, $"{PathOf(name)}/resume"), cancellationToken);

    public async Task<string> TriggerAsync(string name, CancellationToken cancellationToken = default)
    {
        var request = new ApiRequest(HttpMethod.Post, $"{PathOf(name)}/trigger");
        return (await calls.SendAsync(request, Repetition.OnlyIfNotDone, cancellationToken).ConfigureAwait(false)).Text("runId")!;
    }

    public Task<bool> DeleteAsync(string name, CancellationToken cancellationToken = default)
    {
        var path = PathOf(name);
        return UnlessForeignAsync(name, () => calls.DeleteAsync(path, cancellationToken), cancellationToken);
    }

    public static string PathOf(string name) => $"{Route}/{ApiRequest.Escape("schedule", name)}";

    /// <summary>Only a registration claims a schedule.</summary>
    private async Task<T> UnlessForeignAsync<T>(string name, Func<Task<T>> write, CancellationToken cancellation)
    {
        WriteClaims.ThrowIfAny(await WriteClaims.Of(calls).AskAsync(calls, "schedules", name, claims: false, cancellation)
            .ConfigureAwait(false));
        return await write().ConfigureAwait(false);
    }

    private async Task<Schedule> ChangeAsync(ApiRequest request, CancellationToken cancellation) =>
        Schedule.Of(await calls.SendAsync(request, Repetition.Idempotent, cancellation).ConfigureAwait(false));
}
