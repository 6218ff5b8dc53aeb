using ActorCluster.Core.Workflows;

namespace ActorCluster.Core.Tests.Workflows;

/// <summary>Both ends of a stream whose worker keeps histories and is offered early turns.</summary>
internal sealed class HistoryKeeper(WorkflowRig rig, long worker, long maxWeight = 8 << 20, long maxLongWeight = 0)
{
    private readonly KeptHistories _kept = new(maxWeight, maxLongWeight);
    private readonly Dictionary<string, IReadOnlyList<WorkflowEvent>> _histories = [];
    private long _lastSent;

    public int SentEvents { get; private set; }

    public int KeptCount => _histories.Count;

    /// <summary>The worker's new items, with whole histories.</summary>
    /// <exception cref="InvalidOperationException">The worker has put together another history than the instance has.</exception>
    public List<LeasedItem> Receive()
    {
        var page = rig.Ask<LeasedWork>(new LeasedWorkQuery(worker, _lastSent, StreamsHistory: false) { Kept = _kept });
        List<LeasedItem> items = [.. page.Items.Select(Complete)];
        _lastSent = items.Count > 0 ? items[^1].Token.Lease : _lastSent;
        _kept.Trim().ForEach(id => _histories.Remove(id));
        return page.HasMore ? [.. items, .. Receive()] : items;
    }

    private LeasedItem Complete(LeasedItem item)
    {
        if (item.Kind != WorkKind.Turn)
        {
            return item.NextTurn is { } early ? item with { NextTurn = Complete(early) } : item;
        }

        List<WorkflowEvent> past = [.. item.ExtendsKept ? _histories[item.Id] : [], .. item.Past!];
        SentEvents += item.Past!.Count;
        _histories.Remove(item.Id);
        if (_kept.Note(item))
        {
            _histories[item.Id] = past;
        }

        return WorkflowRig.Digest(past) == WorkflowRig.Digest(rig.History(item.Id))
            ? item with { Past = past }
            : throw new InvalidOperationException($"a worker has a wrong history of {item.Id}");
    }
}
