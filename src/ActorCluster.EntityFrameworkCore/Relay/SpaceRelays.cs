using System.Collections.Concurrent;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.EntityFrameworkCore.Workers;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore.Relay;

/// <summary>
/// Gives each space with rows in the outbox a relay of its own, so that a space that is full, lost or deleted holds back no other. One
/// query polls for all of them, and a space without rows gets no request.
/// </summary>
internal sealed class SpaceRelays(
    OutboxRelay first, SpacePattern spaces, CommitSignal signal, TimeSpan pollInterval, TimeProvider time, ILoggerFactory loggers)
    : Worker($"{first.Name} for spaces", first.Database, time, loggers)
{
    private const int MaxShownProblems = 20;

    private readonly ConcurrentDictionary<string, (OutboxRelay Relay, CommitSignal Wake, Task Running)> _relays = [];
    private readonly ILoggerFactory _loggers = loggers;
    private volatile string[] _unserved = [];

    public override (PartKind Kind, string Name)? Part => first.Part;

    public override WorkProblem? Problem
    {
        get
        {
            var problems = from each in _relays
                           let problem = each.Value.Relay.Problem
                           where problem is not null
                           select $"{each.Key}: {problem.Text}";
            var unserved = _unserved.Select(space => $"{space}: its messages wait for an instance that serves it");
            var text = string.Join("; ", problems.Concat(unserved).Take(MaxShownProblems));
            return base.Problem ?? (text == "" ? null : new(ProblemCause.Work, text));
        }
    }

    public override async Task RunAsync(CancellationToken stop)
    {
        await base.RunAsync(stop);
        await Task.WhenAll(_relays.Values.Select(each => each.Running));
    }

    protected override async Task WorkAsync(CancellationToken stop)
    {
        WaitsFor(TheDatabase);
        var waiting = (await new OutboxTable(Database).ReadSpacesAsync(stop)).ToLookup(spaces.Matches);
        _unserved = [.. waiting[false]];
        foreach (var space in waiting[true])
        {
            _relays.GetOrAdd(space, Start, stop).Wake.Set();
        }

        Succeeded();
        await signal.WaitAsync(pollInterval, PollingTime, stop);
    }

    private (OutboxRelay, CommitSignal, Task) Start(string space, CancellationToken stop)
    {
        var wake = new CommitSignal();
        var relay = first.For(space, wake, _loggers);
        return (relay, wake, Task.Run(() => relay.RunAsync(stop), CancellationToken.None));
    }
}
