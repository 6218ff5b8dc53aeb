using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Flow;
using ActorCluster.Tests.Sagas;
using ActorCluster.Workflows;
using Xunit;

namespace ActorCluster.Tests.Workflows;

public sealed class WorkerRegistrationTests : PatientTestKit
{
    [Fact]
    public async Task Workers_that_have_connected_during_an_upgrade_declare_their_limits_again_after_it()
    {
        var bench = new ServiceBench(Sys);
        var settings = bench.Settings;
        var upgrade = new TaskCompletionSource();
        var service = new WorkflowService(bench, settings.Workflows, settings.Requests.MaxBytes, TimeProvider.System, NoGuard.Instance)
        {
            KeepsDeclarations = () => upgrade.Task.IsCompleted,
        };
        using var stop = new CancellationTokenSource();
        List<Task> streams = [];
        foreach (var most in new[] { 1, 30 })
        {
            var limit = new ChangeLimit(WorkKind.Activity, "bank", LimitChange.Declare, new(MaxConcurrent: most));
            var registration = new WorkerRegistration(service, new(0, service.Node) { Limits = settings.Workflows.Limits }, [limit]);
            var session = new WorkerSession(service, registration, streamsHistory: false);
            streams.Add(session.RunAsync((_, _) => ValueTask.CompletedTask, () => default, stop.Token));
            await AwaitLimitAsync(most);
        }

        upgrade.SetResult();
        service.Sessions.Values.Where(each => each.IsOutdated).ToList().ForEach(each => each.Wake());
        await AwaitLimitAsync(1);

        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(streams));

        Task AwaitLimitAsync(int expected) => Eventually.HoldsAsync($"the limit is {expected}", async () =>
        {
            var list = await service.AskAsync<LimitList>(new LimitsQuery(), Consistency.Local, default);
            return list.Limits.Any(each => each.Limit.Effective.MaxConcurrent == expected);
        });
    }
}
