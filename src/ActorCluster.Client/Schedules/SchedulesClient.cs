using System.Runtime.CompilerServices;
using System.Text.Json;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client;

/// <inheritdoc />
internal sealed class SchedulesClient(ClusterCalls calls) : ISchedulesClient
{
    private const string Route = "/v1/schedules";

    public Task<Schedule> PutAsync(string name, ScheduleDefinition definition, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(definition);
        return ChangeAsync(new(HttpMethod.Put, PathOf(name), Json.Write(json => Write(json, definition))), cancellationToken);
    }

    public async Task<Schedule?> GetAsync(string name, int next = 5, CancellationToken cancellationToken = default)
    {
        var path = FormattableString.Invariant($"{PathOf(name)}?next={next}");
        return await calls.FindAsync(path, cancellationToken).ConfigureAwait(false) is { } found ? new(found) : null;
    }

    public async IAsyncEnumerable<Schedule> ListAsync(
        string prefix = "", [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var path = $"{Route}?prefix={Uri.EscapeDataString(prefix)}";
        await foreach (var each in calls.ListAsync(path, "schedules", cancellationToken).ConfigureAwait(false))
        {
            yield return new(each);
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

    public Task<bool> DeleteAsync(string name, CancellationToken cancellationToken = default) =>
        calls.DeleteAsync(PathOf(name), cancellationToken);

    public static string PathOf(string name) => $"{Route}/{ApiRequest.Escape("schedule", name)}";

    private async Task<Schedule> ChangeAsync(ApiRequest request, CancellationToken cancellation) =>
        new(await calls.SendAsync(request, Repetition.Idempotent, cancellation).ConfigureAwait(false));

    private void Write(Utf8JsonWriter json, ScheduleDefinition definition)
    {
        json.WriteOptional("cron", definition.Cron);
        json.WriteOptional("timeZone", definition.TimeZone);
        if (definition.Every is { } every)
        {
            json.WriteNumber("everyMs", (long)every.TotalMilliseconds);
        }

        json.WriteOptional("startAt", definition.StartAt?.ToString("O"));
        json.WriteOptional("endAt", definition.EndAt?.ToString("O"));
        json.WriteString("overlap", definition.Overlap.ToString().ToLowerInvariant());
        json.WriteString("missed", definition.Missed.ToString().ToLowerInvariant());
        definition.Target.Write(json, calls.Values);
    }
}
