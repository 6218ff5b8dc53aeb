using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Services;

/// <summary>The numbers are stored.</summary>
internal enum NameKind : byte
{
    Group,
    Workflow,
    Activity,
    Entity,

    /// <summary>From this kind on, a claim needs log format 12.</summary>
    Topic,
    Schedule,
}

/// <summary>A name under which a service takes work or writes.</summary>
/// <param name="Kind">The kind.</param>
/// <param name="Scope">A group's topic. For a task, the task hub. Empty for none.</param>
/// <param name="Name">A task's name ignores case, as in the Durable Task SDKs.</param>
internal sealed record ServedName(NameKind Kind, string Scope, string Name)
{
    public StoreKey Key => new StoreKey().Number((long)Kind).Text(Scope).Text(Fold(Name));

    public static ServedName Read(ref CompactReader reader) => new(reader.Choice<NameKind>(), reader.Text(), reader.Text());

    public static void Write(RecordWriter writer, ServedName name)
    {
        writer.Octet((byte)name.Kind);
        writer.Text(name.Scope);
        writer.Text(name.Name);
    }

    public bool Matches(string name) => Fold(name) == Fold(Name);

    public override string ToString()
    {
        var named = $"{Kind.ToString().ToLowerInvariant()} '{Name}'";
        return Scope == "" ? named : $"{named} of {(Kind == NameKind.Group ? "topic" : "task hub")} '{Scope}'";
    }

    private string Fold(string name) =>
        Kind is NameKind.Workflow or NameKind.Activity or NameKind.Entity ? name.ToLowerInvariant() : name;
}

/// <summary>A name with the services that own it. There are several only if they share it.</summary>
internal sealed record OwnedName(ServedName Name, IReadOnlyList<string> Owners);

/// <summary>The owners of a space's names in the store.</summary>
internal static class NameOwners
{
    /// <summary><see cref="ServedName.Key"/> → <see cref="OwnedName"/>.</summary>
    private static readonly Table Rows = new(215);

    public static IReadOnlyList<string> Of(IStoreReader store, ServedName name) =>
        store.Get(Rows, name.Key) is { } row ? Decode(row).Owners : [];

    public static IEnumerable<OwnedName> All(IStoreReader store) => store.Rows(Rows, [], []).Select(row => Decode(row.Value));

    public static void Put(IStore store, OwnedName owned)
    {
        if (owned.Owners.Count == 0)
        {
            store.Delete(Rows, owned.Name.Key);
            return;
        }

        var writer = new RecordWriter();
        ServedName.Write(writer, owned.Name);
        writer.Texts(owned.Owners);
        store.Put(Rows, owned.Name.Key, writer.Written.Span);
    }

    private static OwnedName Decode(byte[] row) =>
        FieldCoding.Decode(row, static (ref reader) => new OwnedName(ServedName.Read(ref reader), reader.Texts()));
}

/// <summary>Asks for the first names that each service owns.</summary>
internal sealed record OwnedNamesQuery(int MaxPerService) : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) =>
        (new DeferredResult(context.Store, rows => (Read(rows), null)), null);

    private OwnedNames Read(IStoreReader rows)
    {
        Dictionary<string, List<ServedName>> byService = [];
        foreach (var (name, owner) in NameOwners.All(rows).SelectMany(each => each.Owners, (each, owner) => (each.Name, owner)))
        {
            byService.TryAdd(owner, []);
            if (byService[owner].Count < MaxPerService)
            {
                byService[owner].Add(name);
            }
        }

        return new(byService);
    }
}

internal sealed record OwnedNames(IReadOnlyDictionary<string, List<ServedName>> ByService) : QueryResult;
