using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Waits;

/// <summary>Counts the signals that an orchestrator's code has taken, to name the others at its end. The SDK ignores case.</summary>
internal sealed class TakenSignals
{
    private readonly List<(string Name, Task Wait)> _waits = [];
    private Dictionary<string, int>? _taken;

    /// <summary>An entity's response is an event too, with a GUID as its name.</summary>
    public static IEnumerable<string> RaisedIn(P.OrchestratorRequest request) => request.PastEvents.Concat(request.NewEvents)
        .Select(each => each.EventRaised?.Name).OfType<string>()
        .Where(name => !name.StartsWith("actorcluster.", StringComparison.Ordinal) && !Guid.TryParse(name, out _));

    public Task<T> Add<T>(string name, Task<T> wait)
    {
        _waits.Add((name, wait));
        return wait;
    }

    /// <summary>The code has ended. A wait that it has left may still take a signal, but no code gets that.</summary>
    public void Close() => _taken = new(
        _waits.Where(each => each.Wait.IsCompletedSuccessfully).CountBy(each => each.Name, StringComparer.OrdinalIgnoreCase),
        StringComparer.OrdinalIgnoreCase);

    /// <summary>How many signals of each name the code has left. Empty until it has ended.</summary>
    /// <param name="request">The last turn, with its whole history.</param>
    public IEnumerable<(string Name, int Count)> LeftIn(P.OrchestratorRequest request) => _taken is not { } taken
        ? []
        : RaisedIn(request).CountBy(name => name, taken.Comparer)
            .Select(raised => (Name: raised.Key, Count: raised.Value - taken.GetValueOrDefault(raised.Key))).Where(left => left.Count > 0);
}
