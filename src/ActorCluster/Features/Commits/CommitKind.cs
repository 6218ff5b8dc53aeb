using ActorCluster.Client.Wire.Commits;
using ActorCluster.Core;
using ActorCluster.Core.Audit;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Records;

namespace ActorCluster.Commits;

/// <summary>
/// A commit in the log: the message of commits.proto, as the client has sent it. Its items become operations in the order of
/// <see cref="CommitParts"/>. The first one has all conditions on keys, and one transaction has all writes of keys.
/// </summary>
internal sealed class CommitKind() : CompositeKind(LogKind.Commit), IOperationSet
{
    public static CommitKind Instance { get; } = new();

    public IEnumerable<DeclaredKind> Kinds => [this];

    public AuditedChange? Describe(Operation operation) =>
        CommitParts.All.Select(part => part.Describe(operation)).FirstOrDefault(change => change is not null);

    public override List<(DeclaredKind Kind, Operation Value)> Split(ReadOnlyMemory<byte> content)
    {
        List<KeyCompare> conditions = [];
        List<KvOperation>? writes = null;
        List<(DeclaredKind Kind, Operation Value)> operations = [(CommitParts.All[0], new RequireKeys(conditions))];
        foreach (var (part, items) in CommitParts.All.Zip(ItemsByPart(content)))
        {
            foreach (var item in items ?? Enumerable.Empty<Operation>())
            {
                switch (item)
                {
                    case RequireKeys required:
                        conditions.AddRange(required.Conditions);
                        break;
                    case KvOperation write when writes is not null:
                        writes.Add(write);
                        break;
                    case KvOperation first:
                        writes = [first];
                        operations.Add((part, new Txn([], writes, []) { MaxOperations = int.MaxValue }));
                        break;
                    case RequireDelivery delivery:
                        operations.AddRange((part, delivery), (part, delivery.Acknowledgement));
                        break;
                    default:
                        operations.Add((part, item));
                        break;
                }
            }
        }

        return operations;
    }

    private static List<Operation>?[] ItemsByPart(ReadOnlyMemory<byte> message)
    {
        var parts = CommitParts.All;
        var items = new List<Operation>?[parts.Length];
        for (var fields = new WireReader(message); fields.Next();)
        {
            var number = fields.Field;
            var place = Array.FindIndex(parts, part => part.Field.FieldNumber == number);
            if (place < 0)
            {
                throw new FormatException($"{nameof(CommitRequest)} has no field {number}");
            }

            var item = parts[place].Decode(fields.Bytes(), isStrict: true, out var unknown);
            if (unknown is not null)
            {
                throw new FormatException(unknown);
            }

            (items[place] ??= []).Add(item);
        }

        return items;
    }
}
