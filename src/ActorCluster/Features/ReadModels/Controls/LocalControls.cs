using System.Data.Common;
using System.Net.Sockets;
using ActorCluster.Client;
using ActorCluster.Peers;
using ActorCluster.ReadModels.Projecting;
using ActorCluster.ReadModels.Sources;
using ActorCluster.ReadModels.Stores;
using ActorCluster.Settings;

namespace ActorCluster.ReadModels.Controls;

/// <summary>What an operator does to a read model. The numbers travel between nodes.</summary>
internal enum ModelMove
{
    None,
    Pause,
    Resume,
    Skip,
    Rebuild,
    RebuildFromRest,
}

/// <param name="Cluster">The asking node's.</param>
/// <param name="Move">What to do.</param>
/// <param name="Name">To which read model; null asks for all.</param>
/// <param name="IsSharedDone">The asking node has made the move in PostgreSQL, which counts for all nodes.</param>
internal sealed record ModelQuestion(ulong Cluster, ModelMove Move, string? Name, bool IsSharedDone)
{
    public static readonly Question<ModelQuestion, ModelAnswer> Question = new("read-models", TimeSpan.FromSeconds(2));

    /// <summary>For a skip: only a member that stands at this change passes over it. Null or empty if no member stood at one.</summary>
    public string? ChangeId { get; init; }
}

internal sealed record ModelAnswer(IReadOnlyList<ReadModelReport> Models, string? Code = null, string? Error = null)
{
    /// <summary>The change at which the read model stands still; null if there is none, or the question was about several.</summary>
    public FailedChange? Failed { get; init; }

    /// <summary>For each read model in SQLite: the last position whose change its source has lost.</summary>
    public Dictionary<string, long> LostThrough { get; init; } = [];

    /// <summary>For each read model with tables: their <see cref="Declaration.HashOfRows"/>.</summary>
    public Dictionary<string, string> RowHashes { get; init; } = [];

    /// <summary>The read models that have not reached their database since the start.</summary>
    public List<string> Unopened { get; init; } = [];
}

/// <param name="Position">Of the tables that cannot take it.</param>
/// <param name="Id">See <see cref="ProjectionProblem.ChangeId"/>.</param>
internal sealed record FailedChange(long Position, string Id);

/// <summary>This node's part of <see cref="ReadModelControls"/>.</summary>
internal sealed class LocalControls(ReadModelParts parts)
{
    private static readonly TimeSpan NoticedWithin = TimeSpan.FromSeconds(1);

    public async Task<ModelAnswer> AnswerAsync(ModelQuestion question)
    {
        var states = parts.Progress.Models.Where(state => question.Name is null || state.Model.Name == question.Name).ToList();
        try
        {
            var move = question.IsSharedDone && parts.Store.IsShared ? ModelMove.None : question.Move;
            var conflict = question.Move != ModelMove.None && states is [var moved]
                ? await MoveAsync(moved, move, question.ChangeId)
                : null;
            return new ModelAnswer(await Task.WhenAll(states.Select(ReportAsync)), conflict is null ? null : ErrorCodes.Conflict, conflict)
            {
                Failed = states is [var only] ? FailedOf(only) : null,
                LostThrough = (await Task.WhenAll(states.Where(_ => !parts.Store.IsShared).Select(LossOfAsync))).ToDictionary(),
                Unopened = [.. states.Where(state => state.Control is null).Select(state => state.Model.Name)],
                RowHashes = states.Select(state => state.Live.Record).OfType<ModelRecord>()
                    .ToDictionary(live => live.Name, live => live.Declaration.HashOfRows()),
            };
        }
        catch (Exception cause) when (
            cause is DbException or SocketException or ProjectionException or ReadUnavailableException or ObjectDisposedException)
        {
            return new ModelAnswer([], ErrorCodes.Unavailable, $"{parts.Replica.Name}: {PlainText.OneLine(cause.Message)}");
        }
    }

    private async Task<(string, long)> LossOfAsync(ModelState state) =>
        (state.Model.Name, await (state.Live.Record is { } live ? SourceLoss.Of(live) : SourceLoss.Of(state.Model)).ThroughAsync(parts));

    private static FailedChange? FailedOf(ModelState state) =>
        (state.Live.Problem is { ChangeId: not null } live ? live : state.Next.Problem) is { ChangeId: { } id } problem
            ? new(problem.Record?.At.Position ?? 0, id)
            : null;

    /// <returns>Null, or why it is refused.</returns>
    private async Task<string?> MoveAsync(ModelState state, ModelMove move, string? changeId)
    {
        var name = state.Model.Name;
        var failed = FailedOf(state)?.Id;
        var known = state.Control ?? throw new ReadUnavailableException($"read model {name} has not reached its database yet");
        var refusal = move switch
        {
            ModelMove.Pause or ModelMove.Resume when known.Cluster != parts.Owner => ProjectionLane.Foreign,
            ModelMove.Skip when failed is null => "it does not stand still at an event",
            ModelMove.Skip when string.IsNullOrEmpty(changeId) => "no member reported a failed event when the skip began",
            ModelMove.Skip when failed != changeId => "another member stands still at an earlier event",
            ModelMove.Rebuild when await SourceLoss.Of(state.Model).DescribeAsync(parts) is { } lost =>
                $"{lost}, so new tables would lack what those have added; force the rebuild to go on",
            _ => null,
        };
        if (refusal is not null)
        {
            return $"read model {name}: {refusal}";
        }

        await ChangeAsync(state, (_, control) => Moved(control));
        return null;

        ModelControl Moved(ModelControl control) => move switch
        {
            ModelMove.Pause or ModelMove.Resume => control with { IsPaused = move == ModelMove.Pause },
            ModelMove.Skip => control.Skipping(failed!, isLiveOnly: state.Next.Problem?.ChangeId != failed),
            ModelMove.Rebuild or ModelMove.RebuildFromRest =>
                control.Rebuilding(state.Declaration, move == ModelMove.RebuildFromRest) with { Cluster = parts.Owner, IsPaused = false },
            _ => control,
        };
    }

    /// <summary>Changes a control, and gives the lanes a moment to notice, so that a report shows it.</summary>
    public async Task ChangeAsync(ModelState state, Func<ModelDatabase, ModelControl, ModelControl> change)
    {
        var wanted = await Task.Factory.StartNew(
            () => parts.Store.Use(database => ModelControl.Change(database, state.Model.Name, control => change(database, control))),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default);
        var (time, news) = (parts.Progress.Time, parts.Progress.News);
        var (began, stepped) = (time.GetTimestamp(), news.Next(state.Model.Name));
        state.Live.Look();
        do
        {
            await stepped.WaitAsync(NoticedWithin / 10, time, CancellationToken.None);
            stepped = news.Next(state.Model.Name);
        }
        while (state.Control != wanted && !news.IsClosed && time.GetElapsedTime(began) < NoticedWithin);

        stepped.Dispose();

        // The lane is in the middle of a long batch.
        state.Control = state.Control!.Build < wanted.Build ? wanted : state.Control;
    }

    private async Task<ReadModelReport> ReportAsync(ModelState state)
    {
        var (word, isRebuilding) = (state.Word, state.IsRebuilding);
        var (live, next) = (state.Live.Record, isRebuilding ? state.Next.Record : null);
        var source = live?.Source ?? state.Model.Source;
        return new ReadModelReport(state.Model.Name, parts.Replica.Name.Name, word)
        {
            Source = source.Word,
            From = source.Name,
            Database = parts.Store.IsShared ? "postgresql" : "sqlite",
            Tables = [.. live?.Tables.Where(table => !table.StartsWith('_')).Order(StringComparer.Ordinal).ToList() ?? []],
            Position = live?.At.Position ?? 0,
            Lag = await LagAsync(source, live?.At ?? default),
            Rebuild = next is null ? null
                : state.Next.Compared ?? new RebuildProgress(next.At.Position, next.At.Position + await LagAsync(next.Source, next.At)),
            Declaration = state.Declaration.Hash,
            IsSuperseded = state.IsSuperseded,
            Skipped = live?.Skipped.Count ?? 0,
            LastSkipped = live?.LastSkipped,
            Problem = state.Problem?.Text,
        };
    }

    private async Task<long> LagAsync(ModelSource source, Checkpoint at) =>
        Math.Max(0, await ChangeSource.Of(source, parts).HeadAsync(at) - at.Position);
}
