using ActorCluster.Client;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.EntityFrameworkCore.Tables;
using ActorCluster.EntityFrameworkCore.Tables.LocalFiles;
using ActorCluster.EntityFrameworkCore.Workers;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>
/// Keeps an instance unready until a new local file has caught up with the events, and then deletes the files that it replaces. It only
/// watches: the tables' runners write the rows, as they do at any other time.
/// </summary>
internal sealed class LocalFill(Database database, LocalFile file, ProjectionSet projections, TimeProvider time, ILoggerFactory loggers)
    : Worker($"local file of {database.Name}", database, time, loggers)
{
    private const int MaxShown = 5;

    private static readonly Backoff Polls = Backoff.OfMilliseconds(10, 200);

    /// <summary>A shorter fill gets no line in the log, and a health probe waits for its end.</summary>
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan OldFilePoll = TimeSpan.FromSeconds(2);

    private readonly long _startedAt = TimeProvider.System.GetTimestamp();
    private volatile WorkProblem? _state;
    private volatile bool _isFilled;
    private TimeSpan _reportAt = ReportInterval;

    public override WorkProblem? Problem => base.Problem ?? _state;

    public override (PartKind Kind, string Name)? Part => (PartKind.Table, Name);

    public override WorkPart? Unaccepted => _isFilled ? null : new(PartKind.Table, Name, Problem);

    protected override async Task WorkAsync(CancellationToken stop)
    {
        _isFilled = file.IsFilled;
        var reasonToKeep = _isFilled && file.OldFiles.Count == 0 ? null : await CatchUpAsync(stop);
        if (!_isFilled)
        {
            await file.MarkFilledAsync(Database, stop);
            _isFilled = true;
        }

        Succeeded();
        if (reasonToKeep is not null && file.OldFiles is [_, ..] old)
        {
            ReportKept(old, reasonToKeep);
            await Task.Delay(OldFilePoll, PollingTime, stop);
            return;
        }

        file.DeleteOldFiles();
        _state = null;
        await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, stop);
    }

    /// <summary>Waits until each table has the events that exist now, unless it can never get them.</summary>
    /// <returns>Why the old files may hold the last copy of some rows; null if they do not.</returns>
    private async Task<string?> CatchUpAsync(CancellationToken stop)
    {
        var pending = await FindTargetsAsync(stop);
        string? loss = null;
        for (var attempt = 1; pending.Count > 0; attempt++)
        {
            List<FillTarget> behind = [];
            HashSet<string> lost = [];
            foreach (var target in pending)
            {
                var state = await CheckAsync(target, stop);
                if (state == FillState.Behind)
                {
                    behind.Add(target);
                }
                else if (state == FillState.Lost)
                {
                    lost.Add(target.WholeName);
                    loss = $"topic '{target.Table.Topic}' has lost events that the projection '{target.WholeName}' needs";
                }
            }

            pending = await KeepServedAsync(behind.FindAll(each => !lost.Contains(each.WholeName)), stop);
            if (pending.Count > 0)
            {
                Succeeded();
                ReportProgress(pending);

                // The pause gives real work its time, so a test's skip must not end it.
                await Task.Delay(Polls.After(attempt), TimeProvider.System, stop);
            }
        }

        // Ask only now, because a restore may have come during the fill.
        return loss ?? (await IsAnyPausedAsync(stop) ? "the cluster or a space is paused, as after a restore" : null);
    }

    private async Task<List<FillTarget>> FindTargetsAsync(CancellationToken stop)
    {
        List<FillTarget> targets = [];
        foreach (var definition in projections.All)
        {
            if (definition.Spaces is not { } pattern)
            {
                targets.Add(new(projections.Open(definition, space: null), space: null));
                continue;
            }

            var spaces = (await projections.ListSpacesAsync(pattern, stop)).Spaces!;
            targets.AddRange(spaces.Select(each => new FillTarget(projections.Open(definition, each.Name), each.Name)));
        }

        return targets;
    }

    /// <summary>A wildcard stops serving a space that is paused during the fill, so that table would never catch up.</summary>
    private async Task<List<FillTarget>> KeepServedAsync(List<FillTarget> targets, CancellationToken stop)
    {
        if (!targets.Exists(each => each.IsOfTenant))
        {
            return targets;
        }

        var served = (await FindTargetsAsync(stop)).Select(each => each.Table.Name).ToHashSet();
        return targets.FindAll(each => served.Contains(each.Table.Name));
    }

    private async Task<bool> IsAnyPausedAsync(CancellationToken stop)
    {
        foreach (var definition in projections.All.DistinctBy(each => each.Spaces))
        {
            var isPaused = definition.Spaces is { } pattern
                ? HasPause(await projections.ListSpacesAsync(pattern, stop))
                : (await projections.Open(definition, space: null).Source.ReadEndAsync(stop)).IsPaused;
            if (isPaused)
            {
                return true;
            }
        }

        return false;

        static bool HasPause(UsableSpaces list) => list.IsPaused || list.Withheld!.Count > 0 || list.Spaces!.Any(each => each.IsPaused);
    }

    /// <summary>One tenant's fault must not stop a deployment. Its table reports it, and a wait in its space throws.</summary>
    private async Task<FillState> CheckAsync(FillTarget target, CancellationToken stop)
    {
        if (target.IsOfTenant && target.Table.Local.Runner?.Problem?.Cause == ProblemCause.Work)
        {
            return FillState.Reached;
        }

        try
        {
            return await target.CheckAsync(stop);
        }
        catch (ActorClusterException cause) when (target.IsOfTenant)
        {
            // This throws if the whole cluster is down.
            await projections.ListSpacesAsync(new(SpaceScope.Default), stop);
            Log.LogWarning("The {Worker} does not wait for {Table}: {Reason}", Name, target.Table.Name, cause.Message);
            return FillState.Reached;
        }
    }

    private void ReportProgress(List<FillTarget> pending)
    {
        var failing = pending.Select(each => each.Table).FirstOrDefault(table => table.Local.Runner?.Problem is not null);

        // Later rounds only decide on the old files, and the tables report their own faults then.
        if (_isFilled)
        {
            if (failing is not null && file.OldFiles is [_, ..] old)
            {
                ReportKept(old, $"'{failing.Name}' fails before it has caught up");
            }

            return;
        }

        var elapsed = TimeProvider.System.GetElapsedTime(_startedAt);
        if (failing?.Local.Runner?.Problem is { } problem)
        {
            _state = problem with { Text = $"it cannot be filled, because '{failing.Name}' fails: {problem.Text}" };
        }
        else if (elapsed >= ReportInterval)
        {
            var shown = string.Join(", ", pending.Take(MaxShown).Select(each => each.Progress));
            var more = pending.Count > MaxShown ? $", and {pending.Count - MaxShown} more are behind" : "";
            _state = new(ProblemCause.Check, $"it is being filled from the events: {shown}{more}");
        }

        if (failing is null && elapsed >= _reportAt)
        {
            _reportAt = elapsed + ReportInterval;
            Log.LogInformation("The {Worker} is not ready, because {Progress}", Name, _state!.Text);
        }
    }

    private void ReportKept(List<LocalFileName> old, string reason)
    {
        var kept = new WorkProblem(
            ProblemCause.Work, $"{string.Join(", ", old.Select(each => each.Path))} is kept with all its data, because {reason}");
        if (kept != _state)
        {
            Log.LogWarning("The {Worker} cannot replace an earlier one: {Reason}", Name, kept.Text);
        }

        _state = kept;
    }
}
