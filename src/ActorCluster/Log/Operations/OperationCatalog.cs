using ActorCluster.Access;
using ActorCluster.Machine.Wire;
using Google.Protobuf;

namespace ActorCluster.Operations;

/// <summary>Every kind of operation: the log's own, and those that the features declare.</summary>
internal sealed class OperationCatalog
{
    private readonly IOperationSet[] _sets;
    private readonly Dictionary<int, DeclaredKind> _byNumber;

    /// <exception cref="ArgumentException">Two kinds have the same number.</exception>
    public OperationCatalog(IEnumerable<IOperationSet> ofFeatures)
    {
        _sets = [.. ofFeatures, new FormatKinds(), new TimeKinds()];
        _byNumber = _sets.SelectMany(set => set.Kinds).ToDictionary(kind => kind.Number);
    }

    public IEnumerable<DeclaredKind> Kinds => _byNumber.Values;

    public DeclaredKind? Find(int number) => _byNumber.TryGetValue(number, out var kind) ? kind : null;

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
