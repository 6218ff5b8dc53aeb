using ActorCluster.Client.Values;

namespace ActorCluster.Client.Wire.Routing;

/// <summary>
/// The rules by which a client finds the endpoint of a space's leader. Responses say which node leads a space, and which node is behind an
/// endpoint. No address is compared, and an endpoint is chosen only after it has responded. Pure: times are arguments.
/// </summary>
/// <param name="endpointCount">Endpoints are numbered from 0, in the order of the user's list.</param>
internal sealed class LeaderTable(int endpointCount)
{
    /// <summary>A full table is emptied. That costs each space one forwarded call.</summary>
    public const int MaxSpaces = 16_384;

    private static readonly Backoff ProbePauses = Backoff.OfMilliseconds(1000, 10_000);
    private static readonly Backoff AvoidedFor = Backoff.OfMilliseconds(1000, 60_000);

    /// <summary>An endpoint that has worked for this long starts again with the shortest back-off.</summary>
    private static readonly TimeSpan RecoveredAfter = TimeSpan.FromSeconds(30);

    private readonly EndpointState[] _endpoints = [.. Enumerable.Range(0, endpointCount).Select(_ => new EndpointState())];
    private readonly Dictionary<string, (string Node, TimeSpan LearnedAt)> _leaders = [];

    /// <summary>Null unless the space's leader is known and has an endpoint that works.</summary>
    public int? EndpointOf(string space)
    {
        if (!_leaders.TryGetValue(space, out var leader))
        {
            return null;
        }

        for (var endpoint = 0; endpoint < _endpoints.Length; endpoint++)
        {
            if (_endpoints[endpoint].Node == leader.Node)
            {
                return endpoint;
            }
        }

        return null;
    }

    /// <summary>A node has responded to a request that was sent to an endpoint at <paramref name="sentAt"/>.</summary>
    public void LearnNode(int endpoint, string node, TimeSpan sentAt)
    {
        var state = _endpoints[endpoint];
        if (sentAt < state.AvoidedUntil)
        {
            return;
        }

        state.Node = node;
        state.UnansweredProbes = 0;
        state.ProbeDueAt = sentAt + ProbePauses.Longest; // Another node may take over the address.
    }

    /// <summary>A response has named the node that led a space when its request arrived.</summary>
    public void LearnLeader(string space, string node, TimeSpan sentAt, TimeSpan now)
    {
        // A long poll that began before the last change would bring back the earlier leader.
        var isKnown = _leaders.TryGetValue(space, out var known);
        if (isKnown && (known.Node == node || sentAt < known.LearnedAt))
        {
            return;
        }

        if (!isKnown && _leaders.Count == MaxSpaces)
        {
            _leaders.Clear();
        }

        _leaders[space] = (node, now);
    }

    /// <summary>The endpoints to ask for their nodes now, in search of a space's leader. Each is then not due for a while.</summary>
    public IReadOnlyList<int> TakeProbes(string space, TimeSpan now)
    {
        if (EndpointOf(space) is not null)
        {
            return [];
        }

        List<int> due = [];
        for (var endpoint = 0; endpoint < _endpoints.Length; endpoint++)
        {
            var state = _endpoints[endpoint];
            if (state.ProbeDueAt <= now)
            {
                state.UnansweredProbes++;
                state.ProbeDueAt = now + ProbePauses.After(state.UnansweredProbes);
                due.Add(endpoint);
            }
        }

        return due;
    }

    /// <summary>A call has failed at an endpoint. No space chooses that endpoint until it responds again, after a back-off.</summary>
    public void Avoid(int endpoint, TimeSpan now)
    {
        var state = _endpoints[endpoint];
        if (state.Node is null)
        {
            return; // Calls that fail together count once.
        }

        state.Node = null;
        state.Failures = now - state.AvoidedUntil > RecoveredAfter ? 1 : state.Failures + 1;
        state.AvoidedUntil = now + AvoidedFor.After(state.Failures);
        state.ProbeDueAt = state.AvoidedUntil;
    }

    /// <summary>A call has failed at its space's leader. The space may have no leader now, so it needs to be told of one again.</summary>
    public void Leave(string space, TimeSpan now)
    {
        if (EndpointOf(space) is { } endpoint)
        {
            Avoid(endpoint, now);
            _leaders.Remove(space);
        }
    }

    private sealed class EndpointState
    {
        /// <summary>Null before the first response, and after a failure.</summary>
        public string? Node { get; set; }

        public int Failures { get; set; }

        public TimeSpan AvoidedUntil { get; set; }

        public int UnansweredProbes { get; set; }

        public TimeSpan ProbeDueAt { get; set; }
    }
}
