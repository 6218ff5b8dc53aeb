namespace ActorCluster.Client.Consumers;

/// <summary>Tells from a group's status and this process's handlers whether waiting events make progress. Thread-safe.</summary>
internal sealed class ConsumerProgress(TimeProvider time, TimeSpan stallTimeout)
{
    /// <summary>One or two failures are ordinary.</summary>
    private const int ReportedFailures = 3;

    private readonly Lock _gate = new();
    private readonly Dictionary<ReceivedEvent, long> _runningSince = [];
    private long? _failingSince;
    private (long Position, long Since)? _waiting;

    public void Begin(ReceivedEvent received)
    {
        lock (_gate)
        {
            _runningSince[received] = time.GetTimestamp();
        }
    }

    public void End(ReceivedEvent received)
    {
        lock (_gate)
        {
            _runningSince.Remove(received, out var began);
            _failingSince = received.IsAcknowledged ? null : _failingSince ?? began;
        }
    }

    /// <summary>Why the group's waiting events make no progress; null if they do, or if there are none.</summary>
    /// <param name="group">The group's status.</param>
    /// <param name="obstacle">Why the cluster takes no commit of this consumer; null if it does.</param>
    public string? StallOf(GroupSummary group, string? obstacle)
    {
        lock (_gate)
        {
            if (group.Lag == 0)
            {
                _waiting = null;
                _failingSince = null;
                return null;
            }

            _waiting = _waiting?.Position == group.Position ? _waiting : (group.Position, time.GetTimestamp());
            var cause = group.Paused ? "the group is paused" : obstacle ?? Failure(group) ?? SlowHandler() ?? Standstill(group);
            return cause is null ? null : $"no progress at a lag of {group.Lag}: {cause}";
        }
    }

    private bool IsOverdue(long? since) => since is { } timestamp && time.GetElapsedTime(timestamp) >= stallTimeout;

    private string? Failure(GroupSummary group)
    {
        if (group.Failing is not { } failing)
        {
            return null;
        }

        var blocks = failing.RetryAt is null && group.BlockedKeys > 0 && group.Members.All(member => member.Held == 0);
        if (blocks)
        {
            return $"the dead letter at offset {failing.Offset} blocks its key until it is redriven or discarded: {failing.Reason}";
        }

        return failing.Failures >= ReportedFailures || IsOverdue(_failingSince) || IsOverdue(_waiting?.Since)
            ? $"attempt {failing.Failures} at offset {failing.Offset} has failed: {failing.Reason}"
            : null;
    }

    private string? SlowHandler() => _runningSince.Where(each => IsOverdue(each.Value))
        .Select(each => $"the handler of offset {each.Key.Offset} has run for {time.GetElapsedTime(each.Value).TotalSeconds:F0} s")
        .FirstOrDefault();

    private string? Standstill(GroupSummary group)
    {
        if (!IsOverdue(_waiting?.Since))
        {
            return null;
        }

        var holders = string.Join(", ", group.Members.Where(member => member.Held > 0).Select(member => member.Member));
        return holders.Length > 0
            ? $"the group stays at position {group.Position} while events are held by {holders}"
            : $"the group stays at position {group.Position}: an exclusive member holds it, or events wait for a delay or an absent member";
    }
}
