using ActorCluster.Auth;
using ActorCluster.Machine.Wire;
using ActorCluster.Modules.Declaring;
using Google.Protobuf;

namespace ActorCluster.Modules;

/// <summary>Finds the declarations of all modules.</summary>
internal static class OperationCatalog
{
    private static readonly IOperationSet[] All =
    [
        new KeyKinds(), new TopicKinds(), new SagaKinds(), new ActorStoreKinds(), new AuthKinds(), new FormatKinds(),
        new TimeKinds(), new WorkflowKinds(), new ScheduleKinds(), new SubscriptionKinds(), new KafkaKinds(), new SpaceKinds(),
    ];

    private static readonly Dictionary<int, OperationKind> ByNumber = All.SelectMany(each => each.Kinds).ToDictionary(kind => kind.Number);

    public static IEnumerable<OperationKind> Kinds => ByNumber.Values;

    public static OperationKind? Find(int number) => ByNumber.TryGetValue(number, out var kind) ? kind : null;

    /// <inheritdoc cref="OperationKind.AuthorizeAsync"/>
    public static ValueTask AuthorizeAsync(Caller caller, Operation operation)
    {
        if (Find((int)operation.KindCase) is { } kind)
        {
            return kind.AuthorizeAsync(caller, (IMessage)Operation.Descriptor.Fields[kind.Number].Accessor.GetValue(operation));
        }

        caller.RequireRoot();
        return default;
    }

    public static OperationResult Encode(Core.OperationResult result)
    {
        if (result is Core.Storage.LocalResult local)
        {
            return new() { Local = local };
        }

        foreach (var module in All)
        {
            if (module.Encode(result) is { } encoded)
            {
                return encoded;
            }
        }

        throw new ArgumentOutOfRangeException(nameof(result), result, "a result that has no wire form");
    }
}
