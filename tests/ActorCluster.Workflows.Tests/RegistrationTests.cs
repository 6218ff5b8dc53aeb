using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>Only a second run of the registration shows which factory belongs to which version of a name.</summary>
public sealed class RegistrationTests : ServiceDeployments
{
    private const string Advice = "the callback of AddWorkflows runs again";

    [Theory]
    [InlineData("adds nothing")]
    [InlineData("throws")]
    [InlineData("throws as at a duplicate")]
    public async Task A_registration_of_versions_that_runs_only_once_fails_the_start(string secondRun)
    {
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => DeployServiceAsync(OneTimeRegistration(secondRun)));

        Assert.Contains(Advice, failure.Message);
    }

    private static Action<DurableTaskRegistry> OneTimeRegistration(string secondRun)
    {
        var versions = new Queue<string>(["2.0", "1.0"]);
        return tasks =>
        {
            if (versions.Count == 0 && secondRun != "adds nothing")
            {
                throw secondRun == "throws" ? new InvalidOperationException("it has run") : new ArgumentException("it has run");
            }

            while (versions.TryDequeue(out var next))
            {
                var version = next;
                tasks.AddOrchestratorFunc<int, string>("flow", new TaskVersion(version), (flow, input) => RunAsync(flow, version, input));
            }
        };
    }

    private static Task<string> RunAsync(TaskOrchestrationContext context, string version, int input) =>
        context.WithCompensationAsync(async scope =>
        {
            scope.Add("undo", () => context.CallActivityAsync("step", "undo"));
            await context.CallActivityAsync("step", version);
            await context.CommitAsync(new AtomicCommit().Put(version, "1"));
            await (input == 0 ? context.WaitForExternalEvent<int>("never") : Task.CompletedTask);
            return $"{version} {input}";
        });
}
