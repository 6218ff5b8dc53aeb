using System.Text.Json.Serialization;
using ActorCluster.Archive.Objects;
using ActorCluster.Core.Spaces;
using ActorCluster.ObjectStores;

namespace ActorCluster.Archive.Handovers;

/// <summary>One object of a <see cref="HandoverLog"/>. See <see cref="HandoverView"/>.</summary>
internal sealed record HandoverStep(
    [property: JsonConverter(typeof(JsonStringEnumConverter<HandoverStage>))] HandoverStage Stage, string Successor, long TimeoutMs)
{
    /// <inheritdoc cref="HandoverLog.Contracts"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? Contracts { get; init; }
}

/// <summary>
/// One instance's reader and writer of the steps of a cluster's handover. They lie in the default space's history, where 0.9.0 never reads
/// them, and deletes them with the cluster. Calls must not overlap.
/// </summary>
/// <param name="store">The archive.</param>
/// <param name="cluster">The predecessor's ID; empty if the archive has no cluster yet.</param>
/// <param name="timeout">This instance's timeout.</param>
/// <param name="time">Only its monotonic clock is used.</param>
internal sealed class HandoverLog(IObjectStore store, string cluster, TimeSpan timeout, TimeProvider time)
{
    private const int StepsInTimeout = 4;

    private readonly string _prefix = cluster.Length == 0 ? "handover/" : $"{cluster}/{Space.Default}-{cluster}/handover/";
    private readonly long _timeoutMs = (long)timeout.TotalMilliseconds;
    private HandoverStep? _last;
    private long _number;
    private long _seenAtMs;
    private long _silentMs;

    /// <summary>The pause between two looks or steps of a live instance.</summary>
    public TimeSpan Interval => timeout / StepsInTimeout;

    /// <summary>As of the last call that has succeeded. There must have been one.</summary>
    public HandoverView View =>
        new(_last!.Stage, _last.Successor, _silentMs, Math.Max(_timeoutMs, _last.TimeoutMs), (long)Interval.TotalMilliseconds);

    /// <summary>
    /// The histories of the default space's contracts by service, as of the last step. A successor needs them before it has any data.
    /// </summary>
    public IReadOnlyDictionary<string, string>? Contracts => _last?.Contracts;

    /// <summary>The predecessor sets this. Any other step repeats the <see cref="Contracts"/> of the step before.</summary>
    public IReadOnlyDictionary<string, string>? OwnContracts { get; set; }

    /// <summary>The first call lists the steps. Each later one costs a single read while nothing happens.</summary>
    public async Task ReadAsync(CancellationToken cancellation)
    {
        if (_last is null)
        {
            var newest = await store.ListAsync(_prefix, cancellation).LastOrDefaultAsync(cancellation);
            if (newest.Name is null)
            {
                See(0, new(HandoverStage.Serving, Successor: "", TimeoutMs: 0));
            }
            else
            {
                See(HistoryStore.IndexOf(newest), await store.RequireJsonAsync<HandoverStep>(newest.Name, cancellation));
            }
        }

        // A slow response must not count as the other instance's silence.
        var askedAtMs = time.NowMs;
        while (await store.FindJsonAsync<HandoverStep>(NameOf(_number + 1), cancellation) is { } next)
        {
            See(_number + 1, next);
        }

        _silentMs = Math.Max(0, askedAtMs - _seenAtMs);
    }

    /// <summary>Tries to write the step after <see cref="View"/>, which then shows that step or the one that came first.</summary>
    public async Task AppendAsync(HandoverStage stage, string successor, CancellationToken cancellation)
    {
        var step = new HandoverStep(stage, successor, stage == HandoverStage.Serving ? _timeoutMs : View.TimeoutMs)
        {
            Contracts = (OwnContracts ?? Contracts) is { Count: > 0 } contracts ? contracts : null,
        };
        var name = NameOf(_number + 1);
        var isCreated = await store.CreateJsonAsync(name, step, cancellation);
        See(_number + 1, isCreated ? step : await store.RequireJsonAsync<HandoverStep>(name, cancellation));
    }

    /// <summary>For an archive that was emptied, in which the numbers begin again.</summary>
    public void Forget() => _last = null;

    private string NameOf(long number) => _prefix + HistoryStore.NameOf(number);

    private void See(long number, HandoverStep step)
    {
        _number = number;
        _last = step;
        _seenAtMs = time.NowMs;
        _silentMs = 0;
    }
}
