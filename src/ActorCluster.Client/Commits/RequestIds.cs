using System.Security.Cryptography;
using System.Text;
using ActorCluster.Client.Topics;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Commits;
using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Client.Commits;

/// <summary>Where a request ID goes: an update's into a header of its first event, and a commit's into the message.</summary>
internal sealed class RequestIds
{
    /// <summary>No longer one fits into an event's headers.</summary>
    public const int MaxLength = 64 << 10;

    private const string Header = "actorcluster-request";
    private const int StartIdBytes = 16;

    /// <summary>Tells the IDs of two services' commits apart; null unless the client belongs to a named service.</summary>
    public string? Service { get; set; }

    public static RequestIds Of(ClusterCalls calls) => calls.State.Get<RequestIds>();

    /// <exception cref="ArgumentException">The ID is empty, too long, or no text.</exception>
    public static string Checked(string requestId)
    {
        ArgumentException.ThrowIfNullOrEmpty(requestId);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(requestId.Length, MaxLength);
        return EventWire.Checked(requestId);
    }

    /// <summary>Leaves a decision's events with its own request ID only. One in copied headers would drop a later command.</summary>
    public static void Mark(NewEvent[] decided, string? requestId)
    {
        for (var index = 0; index < decided.Length; index++)
        {
            if (decided[index].Headers is { } copied && copied.ContainsKey(Header))
            {
                decided[index] = decided[index] with { Headers = copied.Where(each => each.Key != Header).ToDictionary() };
            }
        }

        if (requestId is not null)
        {
            var headers = decided[0].Headers?.ToDictionary() ?? [];
            headers[Header] = requestId;
            decided[0] = decided[0] with { Headers = headers };
        }
    }

    public static IEnumerable<string> In(P.PublishRequest append) =>
        append.Events.SelectMany(each => each.Headers).Where(header => header.Name == Header).Select(header => header.Value);

    /// <summary>The ID of a start that has none, so that a repeat learns the one that its first copy has got.</summary>
    public static string StartIdOf(string requestId, int index) =>
        Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes($"{requestId}#{index}")), 0, StartIdBytes).ToLowerInvariant();

    /// <summary>A copy of a commit under the ID that a node gives it. The IDs that follow from the request's ID change with that.</summary>
    public static CommitRequest WithId(CommitRequest commit, string requestId)
    {
        var copy = new CommitRequest(commit) { RequestId = requestId };
        for (var index = 0; index < copy.Start.Count; index++)
        {
            if (copy.Start[index].Id == StartIdOf(commit.RequestId, index))
            {
                // The saga of an expired request would otherwise be taken for this one's.
                (copy.Start[index].Id, copy.Start[index].MustBeNew) = (StartIdOf(requestId, index), true);
            }
        }

        for (var index = 0; index < copy.StartWorkflows.Count; index++)
        {
            if (copy.StartWorkflows[index].Id == StartIdOf(commit.RequestId, index))
            {
                copy.StartWorkflows[index].Id = StartIdOf(requestId, index);
            }
        }

        return copy;
    }

    /// <param name="request">Was made of <paramref name="draft"/>.</param>
    /// <param name="draft">Knows which IDs the application has left out.</param>
    /// <param name="requestId">The application's.</param>
    public void WriteInto(CommitRequest request, CommitDraft draft, string requestId)
    {
        request.RequestId = Service is null ? requestId : $"{Service}/{requestId}";
        for (var index = 0; index < request.Start.Count; index++)
        {
            request.Start[index].Id = Derived(request.Start[index].Id, index);
        }

        for (var index = 0; index < request.StartWorkflows.Count; index++)
        {
            request.StartWorkflows[index].Id = Derived(request.StartWorkflows[index].Id, index);
        }

        string Derived(string id, int index) => draft.IsRandomId(id) ? StartIdOf(request.RequestId, index) : id;
    }
}
