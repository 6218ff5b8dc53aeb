using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using ActorCluster.Client.Commits;
using ActorCluster.Client.Wire.Commits;

namespace ActorCluster.Client.Consumers;

/// <summary>
/// Replaces the default IDs in a received event's commit with hashes of that event's identity. A handler that runs again after a restore
/// then starts the same workflows and sagas, and publishes the same events.
/// </summary>
internal sealed class DerivedIds
{
    private const int IdBytes = 16;

    /// <summary>A message ID ends with a hash of its topic. The node's <c>DerivedMessageId</c> says why.</summary>
    private const int MarkBytes = 4;

    private readonly string _cause;
    private readonly Dictionary<string, int> _countByName = [];
    private readonly List<string> _startIds = [];

    private DerivedIds(ReceivedEvent received, long epoch, string identity) => _cause = Join(
        received.Space ?? SpaceScope.Default, received.Topic, received.Group, TextOf(epoch), received.Type, received.Key, identity);

    /// <summary>Null if the cluster reports no epoch. A seek would then look like a restore, so the IDs stay random.</summary>
    public static DerivedIds? For(ReceivedEvent received) => received is { MessageId: { } id, Batch.Epoch: { } epoch }
        ? new(received, epoch, IdentityOf(received, id))
        : ForPlaceOf(received);

    /// <summary>For an event that has no ID, or shares it. A restore reuses an offset, but not with the same time.</summary>
    public static DerivedIds? ForPlaceOf(ReceivedEvent received) => received.Batch.Epoch is { } epoch
        ? new(received, epoch, $"offset {TextOf(received.Offset)} at {TextOf(received.At.ToUnixTimeMilliseconds())}")
        : null;

    /// <param name="request">Was made of <paramref name="commit"/>.</param>
    /// <param name="commit">Knows which IDs the application has left out.</param>
    public void WriteInto(CommitRequest request, CommitDraft commit)
    {
        foreach (var start in request.StartWorkflows.Where(start => commit.IsRandomId(start.Id)))
        {
            start.Id = NextStartId("workflow", start.Name);
        }

        foreach (var start in request.Start.Where(start => commit.IsRandomId(start.Id)))
        {
            start.Id = NextStartId("saga", start.Definition);
            start.MustBeNew = true;
        }

        if (commit.HasOwnMessageIds)
        {
            return;
        }

        foreach (var batch in request.Publish)
        {
            var mark = HashOf(batch.Topic, MarkBytes);
            foreach (var each in batch.Events)
            {
                each.MessageId = Next(Join("event", batch.Topic, each.Type, each.Key), IdBytes - MarkBytes) + mark;
            }
        }
    }

    /// <summary>Whether the cluster has refused the commit because one of these IDs has an instance or a saga.</summary>
    public bool IsTakenIn(ActorClusterException refusal) =>
        refusal.Code == ErrorCodes.Conflict && _startIds.Exists(id => refusal.Message.Contains(id, StringComparison.Ordinal));

    /// <summary>A publisher may use its ID again for other data. A derived ID stands for one event, even if a time in it differs.</summary>
    private static string IdentityOf(ReceivedEvent received, string id) =>
        id.Length == 2 * IdBytes && id.EndsWith(HashOf(received.Topic, MarkBytes), StringComparison.Ordinal)
            ? $"derived {id}"
            : $"data {Convert.ToHexString(SHA256.HashData(received.RawData.Span))} id {id}";

    private static string TextOf(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static string Join(params string[] parts) => string.Concat(parts.Select(part => $"{TextOf(part.Length)}:{part}"));

    private static string HashOf(string text, int bytes) =>
        Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, bytes).ToLowerInvariant();

    private string NextStartId(string kind, string name)
    {
        _startIds.Add(Next(Join(kind, name), IdBytes));
        return _startIds[^1];
    }

    /// <summary>Each name has its own count, so an ID stays the same if a new version of the handler adds another effect.</summary>
    private string Next(string name, int bytes)
    {
        var count = _countByName.GetValueOrDefault(name) + 1;
        _countByName[name] = count;
        return HashOf(Join(_cause, name, TextOf(count)), bytes);
    }
}
