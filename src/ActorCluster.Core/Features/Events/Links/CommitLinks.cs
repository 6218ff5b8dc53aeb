using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Links;

/// <summary>
/// Links commits with their events and instances, and removes the links when those go.
/// <code>
/// a handler of orders 7 publishes bills 3 and starts w     one commit, linked with all three
/// retention removes orders 7 and bills 3                   w still knows what started it
/// w is purged                                              the commit's row is deleted
/// </code>
/// </summary>
internal static class CommitLinks
{
    /// <summary>Each removal of a link rewrites its commit's row, so the row must stay small.</summary>
    public const int MaxParts = 256;

    /// <summary>Links a commit that was just applied, unless nothing of it would keep the links.</summary>
    public static void Add(RuleContext context, List<CommitPart> parts)
    {
        if (context.Earlier.OmitsLinks)
        {
            return;
        }

        var store = context.Store;
        var number = store.Get(LinkTables.Commits, []) is { } last ? new CompactReader(last).Number() + 1 : 1;
        var isPartial = parts.Count > MaxParts;
        var commit = new LinkedCommit(number, context.NowUnixMs, isPartial ? parts[..MaxParts] : parts) { IsPartial = isPartial };
        var events = context.Get<EventStore>();
        foreach (var part in commit.Parts)
        {
            commit.KeptEvents += part switch
            {
                HandledPart(var topic, var offset, _) => events.TopicOf(topic).Links.Add(offset, offset, number, isHandler: true),
                EventsPart each => events.TopicOf(each.Topic).Links.Add(each.First, each.Last, number, isHandler: false),
                DelayedPart delayed => AddDelayed(store, delayed, number),
                _ => 0,
            };
        }

        if (!commit.IsKept)
        {
            return;
        }

        store.PutNumbers(LinkTables.Commits, [], number);
        store.Insert(LinkTables.Commits, new StoreKey().Number(number), commit.Encode());
        foreach (var part in commit.Parts)
        {
            if (part is InstancePart instance)
            {
                store.Put(LinkTables.Instances, KeyOf(instance.Id, instance.Role).Number(number), []);
            }
        }
    }

    /// <summary>The commits in which an instance has a role, the latest first.</summary>
    public static IEnumerable<LinkedCommit> Of(IStoreReader rows, string id, InstanceRole role) =>
        rows.RowsWithPrefix(LinkTables.Instances, KeyOf(id, role), isDescending: true).Select(row => CommitOf(rows, row));

    /// <summary>Notes that some of a commit's events are gone.</summary>
    public static void Release(IStore store, long number, long events)
    {
        var commit = LinkedCommit.Read(store, number);
        commit.KeptEvents -= events;
        Save(store, commit);
    }

    /// <summary>The commit of a delayed event; null if it has none.</summary>
    public static long? OfDelayed(IStoreReader rows, ReadOnlySpan<byte> key) =>
        rows.Get(LinkTables.Delayed, key) is { } row ? new CompactReader(row).Number() : null;

    /// <summary>Moves the link of a delayed event to the offset that it has got.</summary>
    public static void Arrive(Topic topic, byte[] delayedKey, long offset)
    {
        var store = topic.Store.Rows;
        if (OfDelayed(store, delayedKey) is { } number)
        {
            store.Delete(LinkTables.Delayed, delayedKey);
            topic.Links.Add(offset, offset, number, isHandler: false);
            var commit = LinkedCommit.Read(store, number);
            LinkedCommit.AddEvents(commit.Parts, new(topic.Name, offset, offset));
            Save(store, commit);
        }
    }

    public static void ForgetDelayed(IStore store, byte[] delayedKey)
    {
        if (OfDelayed(store, delayedKey) is { } number)
        {
            store.Delete(LinkTables.Delayed, delayedKey);
            Release(store, number, events: 1);
        }
    }

    public static void ForgetWorkflow(IStore store, string id) => Forget(store, id, InstanceRole.Started, InstanceRole.WroteKeys);

    /// <summary>A repeat has the input of the first start, so a forgetting must still find it by that commit.</summary>
    public static void ForgetAllButFirstStart(IStore store, string id)
    {
        var first = Of(store, id, InstanceRole.Started).LastOrDefault()?.Number;
        Forget(store, id, InstanceRole.Started, InstanceRole.WroteKeys, except: first);
    }

    /// <summary>Commits without events go with the history, or an instance that continues for ever would collect them.</summary>
    public static void ForgetExecution(IStore store, string id) => Forget(store, id, InstanceRole.WroteKeys, InstanceRole.WroteKeys);

    public static void ForgetSaga(IStore store, string id) => Forget(store, id, InstanceRole.SagaStarted, InstanceRole.SagaStarted);

    /// <summary>Takes an ID out of its commits, so that a later instance with that ID inherits none.</summary>
    private static void Forget(IStore store, string id, InstanceRole first, InstanceRole last, long? except = null)
    {
        foreach (var row in store.Rows(LinkTables.Instances, KeyOf(id, first).Span.ToArray(), StoreKey.PrefixEnd(KeyOf(id, last))))
        {
            // An instance can have two roles in one commit, and then both rows have gone with the first.
            if (store.Get(LinkTables.Instances, row.Key) is null)
            {
                continue;
            }

            var commit = CommitOf(store, row);
            if (commit.Number == except)
            {
                continue;
            }

            for (var i = 0; i < commit.Parts.Count; i++)
            {
                if (commit.Parts[i] is InstancePart part && part.Id == id && part.Role >= first && part.Role <= last)
                {
                    store.Delete(LinkTables.Instances, KeyOf(id, part.Role).Number(commit.Number));
                    commit.Parts[i] = new InstancePart(part.Role, Id: "");
                }
            }

            Save(store, commit);
        }
    }

    private static long AddDelayed(IStore store, DelayedPart delayed, long commit)
    {
        for (var number = delayed.First; number <= delayed.Last; number++)
        {
            store.PutNumbers(LinkTables.Delayed, DelayedEvents.KeyOf(delayed.Topic, delayed.DueUnixMs, number), commit);
        }

        return delayed.Last - delayed.First + 1;
    }

    private static void Save(IStore store, LinkedCommit commit)
    {
        var key = new StoreKey().Number(commit.Number);
        if (commit.IsKept)
        {
            store.Put(LinkTables.Commits, key, commit.Encode());
            return;
        }

        store.Delete(LinkTables.Commits, key);
        foreach (var instance in commit.Parts.OfType<InstancePart>().Where(part => !part.IsPurged))
        {
            store.Delete(LinkTables.Instances, KeyOf(instance.Id, instance.Role).Number(commit.Number));
        }
    }

    private static LinkedCommit CommitOf(IStoreReader rows, StoreRow ofInstance) =>
        LinkedCommit.Read(rows, new StoreKeyReader(ofInstance.Key.AsSpan(^sizeof(long))).Number());

    private static StoreKey KeyOf(string id, InstanceRole role) => new StoreKey().Text(id).Raw([(byte)role]);
}
