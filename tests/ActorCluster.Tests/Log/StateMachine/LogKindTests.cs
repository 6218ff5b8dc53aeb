using ActorCluster.Core.Formats;
using Xunit;

namespace ActorCluster.Tests.StateMachine;

public sealed class LogKindTests
{
    private static readonly Dictionary<string, int> Table =
        typeof(LogKind).GetFields().ToDictionary(field => field.Name, field => (int)field.GetRawConstantValue()!);

    [Fact]
    public void The_table_lists_exactly_the_declared_kinds() =>
        Assert.Equal(Admitted.Operations.Kinds.Select(kind => kind.Number).Order(), Table.Values.Order());

    [Fact]
    public void The_table_has_the_names_and_numbers_of_the_proto_file() => Assert.All(
        ActorCluster.Machine.Wire.Operation.Descriptor.Fields.InDeclarationOrder(),
        field => Assert.Equal(field.FieldNumber, Table[field.PropertyName]));
}
