using ActorCluster.Access;
using ActorCluster.Core.Audit;
using ActorCluster.Core.Formats;
using ActorCluster.Machine.Wire;
using Google.Protobuf;

namespace ActorCluster.Operations;

/// <summary>Every kind of operation: the log's own, and those that the features declare.</summary>
internal sealed class OperationCatalog
{
    private readonly IOperationSet[] _sets;
    private readonly Dictionary<int, DeclaredKind> _byNumber;
    private readonly Dictionary<int, IOperationSet> _setsByNumber;

    /// <exception cref="ArgumentException">Two kinds have the same number.</exception>
    public OperationCatalog(IEnumerable<IOperationSet> ofFeatures)
    {
        _sets = [.. ofFeatures, new FormatKinds(), new TimeKinds()];
        _byNumber = _sets.SelectMany(set => set.Kinds).ToDictionary(kind => kind.Number);
        _setsByNumber = _sets.SelectMany(set => set.Kinds, (set, kind) => (kind.Number, set)).ToDictionary();
        ReadCommit = Find(LogKind.Commit) is CompositeKind commits
            ? message => commits.Split(message).ConvertAll(part => part.Value)
            : null;
    }

    /// <inheritdoc cref="Core.Machine.Command.ReadCommit"/>
    public Func<ReadOnlyMemory<byte>, IReadOnlyList<Core.Operation>>? ReadCommit { get; }

    public IEnumerable<DeclaredKind> Kinds => _byNumber.Values;

    public DeclaredKind? Find(int number) => _byNumber.TryGetValue(number, out var kind) ? kind : null;

    /// <inheritdoc cref="IOperationSet.Describe"/>
    public AuditedChange? Describe(DeclaredKind kind, Core.Operation operation) => _setsByNumber[kind.Number].Describe(operation);

    /// <inheritdoc cref="DeclaredKind.AuthorizeAsync"/>
    public ValueTask AuthorizeAsync(Caller caller, Operation operation)
    {
        if (Find((int)operation.KindCase) is { } kind)
        {
            return kind.AuthorizeAsync(caller, (IMessage)Operation.Descriptor.Fields[kind.Number].Accessor.GetValue(operation));
        }

        caller.RequireRoot();
        return default;
    }

    public OperationResult Encode(Core.OperationResult result)
    {
        if (result is Core.Storage.LocalResult local)
        {
            return new() { Local = local };
        }

        foreach (var set in _sets)
        {
            if (set.Encode(result) is { } encoded)
            {
                return encoded;
            }
        }

        throw new ArgumentOutOfRangeException(nameof(result), result, "a result that has no wire form");
    }
}
