using ActorCluster.Access;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Kv;
using ActorCluster.Machine;
using ActorCluster.StateMachine;
using Xunit;
using Answer = ActorCluster.Machine.Wire.Answer;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Tests.Duties;

/// <summary>Holds everything that the features declare against the duties that all of them have.</summary>
public sealed partial class EveryDutyTests(DutyNode node) : IClassFixture<DutyNode>
{
    [Fact]
    public void Every_declared_operation_has_a_case()
    {
        var sampled = OperationCase.All.Select(Parsed).ToList();
        var kinds = Admitted.Operations.Kinds.ToList();
        var bases = kinds.SelectMany(kind => kind.GetType().GenericTypeArguments.TakeLast(1)).ToList();
        var types = bases.Select(type => type.Assembly).Distinct().SelectMany(assembly => assembly.GetTypes())
            .Where(type => !type.IsAbstract && bases.Any(type.IsAssignableTo));

        Assert.Empty(kinds.Select(kind => kind.Number).Except(sampled.Select(each => each.Kind.Number)));
        Assert.Empty(types.Except(sampled.Select(each => each.Value.GetType())));
    }

    [Fact]
    public Task A_full_quota_refuses_exactly_the_operations_that_add_data() =>
        AssertRefusedFromAsync(Adds.Data, node.ReplicaOf(DutyNode.Full), "quota of 10000 bytes");

    [Fact]
    public Task A_named_space_with_room_takes_every_operation_into_its_own_log() =>
        AssertRefusedFromAsync(null, node.ReplicaOf(DutyNode.Roomy), "");

    [Theory]
    [InlineData(200, nameof(Adds.BulkData))]
    [InlineData(100, nameof(Adds.Data))]
    [InlineData(10, nameof(Adds.LargeResult))]
    public async Task A_low_disk_refuses_the_costliest_operations_first(long freeMiB, string firstRefused)
    {
        node.ShowDisk(freeMiB);
        try
        {
            await AssertRefusedFromAsync(Enum.Parse<Adds>(firstRefused), node.Default, "disk is nearly full");
            Assert.Contains(node.Default.Status().Warnings, warning => warning.Contains("disk is nearly full"));
        }
        finally
        {
            node.ShowDisk(freeMiB: 4000);
        }
    }

    [Fact]
    public async Task No_operation_takes_a_publish_past_a_full_quota()
    {
        var publish = OperationCase.All.First(each => each.Adds == Adds.BulkData).Wire;
        await Assert.AllAsync(OperationCase.All.Where(each => each.Wire.Auth is null), async first =>
        {
            var answer = await node.ReplicaOf(DutyNode.Full).Log.ExecuteAsync(CommandBytes.Of(first.Wire, publish), default);
            Assert.Equal(Code.NoSpace, answer.Failure?.Code);
        });
    }

    [Theory]
    [InlineData(DutyNode.Full)]
    [InlineData(null)]
    public async Task A_user_of_another_space_may_send_no_operation(string? space)
    {
        await Admitted.Operations.AuthorizeAsync(TenantIn(DutyNode.Roomy), OperationCase.All[0].Wire);

        await Assert.AllAsync(OperationCase.All, each =>
            Assert.ThrowsAsync<AccessRefusedException>(() => Admitted.Operations.AuthorizeAsync(TenantIn(space), each.Wire).AsTask()));
    }

    private static ParsedOperation Parsed(OperationCase sample) => Admitted.Of(sample.Command).Operations[0];

    private static Task AssertRefusedFromAsync(Adds? firstRefused, Replica replica, string cause) =>
        Assert.AllAsync(OperationCase.All, async sample =>
        {
            var answer = await replica.Log.ExecuteAsync(sample.Command, default);
            var expected = sample.Wire.Auth is not null && !replica.IsDefault ? "refused: Invalid"
                : sample.Adds >= firstRefused ? "refused: NoSpace"
                : "in the log";
            var name = Parsed(sample).Value.GetType().Name;
            Assert.Equal($"{name} is {expected}", $"{name} is {FateOf(answer)}");
            Assert.True(answer.Failure?.Code != Code.NoSpace || answer.Failure.Message.Contains(cause), answer.Failure?.Message);
        });

    /// <summary>The rules may still reject an operation that is in the log.</summary>
    private static string FateOf(Answer answer) => answer.Index > 0 ? "in the log" : $"refused: {answer.Failure.Code}";

    /// <summary>A user who may read and write everything in the roomy space, as a space sees that user.</summary>
    private Caller TenantIn(string? space)
    {
        var everything = new KeyPermission(KeyAccess.ReadWrite, KeyRange.Prefix("+spaces/roomy/"u8.ToArray()));
        var all = new AppliedAuth(AuthState.Empty with
        {
            Users = AuthState.Empty.Users.Add("tenant", new(default, 1, ["shop"])),
            Roles = AuthState.Empty.Roles.Add("shop", [everything]),
        });
        var login = Login.Of("tenant", all.State)!;
        return space is null
            ? new(login, all, node.Default, Admitted.Operations, default)
            : new(login, all.Within(space), node.ReplicaOf(space), Admitted.Operations, default);
    }
}
