using ActorCluster.Client;
using ActorCluster.Client.Commits;
using ActorCluster.Client.Commits.Decisions;
using ActorCluster.Client.Legacy.Values;
using ActorCluster.Hosting;
using Xunit;

namespace ActorCluster.Tests.Client.Streams.Decisions;

/// <summary>Failures that must not pass for a decision's refusal, and the reverse.</summary>
public sealed class FalseRefusalTests : ProductHost
{
    private readonly ActorClusterException _denied = new(ErrorCodes.PermissionDenied, "no permission");

    [Fact]
    public async Task A_refusal_that_cannot_be_confirmed_is_not_thrown()
    {
        var hasDecided = false;
        using var client = ClientThatAwaits(() => hasDecided ? throw _denied : Task.CompletedTask);

        var failure = await Record.ExceptionAsync(() => client.CommitAsync(async commit =>
        {
            await commit.LoadAsync<Product>("a");
            await commit.LoadAsync<Product>("b");
            hasDecided = true;
            throw new SoldOutException();
        }));

        Assert.Same(_denied, failure);
    }

    [Theory]
    [InlineData(true, ErrorCodes.PermissionDenied)]
    [InlineData(false, ErrorCodes.Refused)]
    public async Task The_outage_of_a_load_is_not_the_code_s_fault_if_refusals_are_declared(bool areRequired, string code)
    {
        using var client = ClientThatAwaits(() => throw _denied);
        var commit = CommitOf(client, new() { AreRequired = areRequired });

        var attempt = await commit.Transaction!.OutcomeOfAsync(commit.FillAsync(filled => filled.LoadAsync<Product>("a")));

        Assert.Equal(code, attempt.Code);
    }

    [Fact]
    public async Task A_load_that_fails_with_a_declared_class_is_no_value()
    {
        var reads = 0;
        using var client = ClientThatAwaits(() => ++reads == 1 ? throw new SoldOutException() : Task.CompletedTask);
        var commit = CommitOf(client, Declaring<SoldOutException>());

        await Assert.ThrowsAsync<SoldOutException>(() => commit.TryUpdateAsync("cup", Product.Add(1)));
    }

    [Fact]
    public async Task A_missing_await_is_no_refusal_although_a_base_class_of_its_error_is_declared()
    {
        var response = new TaskCompletionSource();
        using var client = ClientThatAwaits(() => response.Task);
        var refusals = Declaring<InvalidOperationException>();
        var commit = CommitOf(client, refusals);

        var failure = await Assert.ThrowsAnyAsync<InvalidOperationException>(() => commit.FillAsync(filled =>
        {
            _ = filled.LoadAsync<Product>("cup");
            return Task.CompletedTask;
        }));
        response.SetResult();

        Assert.Null(refusals.Find(failure));
    }

    [Fact]
    public async Task A_subclass_of_a_declared_refusal_is_one()
    {
        using var client = NewInstance();

        var result = await CommitOf(client, Declaring<ArithmeticException>())
            .TryUpdateAsync<Product>("cup", _ => throw new OverflowException());

        Assert.True(result.IsRefused);
    }

    [Fact]
    public async Task A_declared_class_of_the_framework_is_a_refusal_only_if_a_decision_throws_it()
    {
        var refusals = Declaring<InvalidOperationException>();
        await Cluster.AppendUncheckedAsync("products", "old", 0, [new NewEvent("FromALaterBuild", "old", "{}")]);

        var decided = await Record.ExceptionAsync(() =>
            Products.UpdateAsync("cup", IEnumerable<object> (_) => throw new InvalidOperationException()));
        var published = await Record.ExceptionAsync(() => Cluster.Topics.PublishAsync("cup", new Stocked(1)));
        var loaded = await Record.ExceptionAsync(() => Products.UpdateAsync("old", Product.Add(1)));
        var elsewhere = Record.Exception(() => Array.Empty<int>().First());

        Assert.NotNull(refusals.Find(decided!));
        Assert.All([published, loaded, elsewhere], bug => Assert.Null(refusals.Find(Assert.IsAssignableFrom<Exception>(bug))));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_bad_ID_dooms_the_commit_whether_its_exception_is_caught_or_never_awaited(bool isAwaited)
    {
        await Assert.ThrowsAnyAsync<InvalidOperationException>(() => Cluster.CommitAsync(async commit =>
        {
            var bad = commit.UpdateAsync("", Product.Add(1));
            await (isAwaited ? Assert.ThrowsAsync<ArgumentException>(() => bad) : Task.CompletedTask);
            await commit.UpdateAsync("cup", Product.Add(1));
        }));

        Assert.Null(await LeftAsync("cup"));
    }

    [Fact]
    public async Task A_caught_refusal_dooms_no_commit_in_the_flow_of_a_workflow_with_earlier_defaults()
    {
        EarlierDefaults.OfFlow = new(10);

        await Cluster.CommitAsync(async commit =>
        {
            await Record.ExceptionAsync(() => commit.UpdateAsync("cup", Product.Take(1)));
            await commit.UpdateAsync("backorders", Product.Add(1));
        });

        Assert.Equal(1, await LeftAsync("backorders"));
    }

    private static Refusals Declaring<TException>() => new() { Declared = [new(typeof(TException), Status: null)], AreRequired = true };

    private static AtomicCommit CommitOf(ActorClusterClient client, Refusals refusals)
    {
        var draft = new CommitDraft();
        return new() { Draft = draft, Transaction = new(new(client.Calls, CancellationToken.None) { Refusals = refusals }, draft) };
    }

    private ActorClusterClient ClientThatAwaits(Func<Task> afterRead) =>
        new RecordedRequests(Host) { Responding = name => name == "ReadStreams" ? afterRead() : Task.CompletedTask }.NewClient();
}
