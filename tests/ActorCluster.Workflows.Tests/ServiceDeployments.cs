using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Hosting;
using ActorCluster.Tests.Harness;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Worker;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>Deployments of a named service, with its log, and the commands of an operator.</summary>
public abstract class ServiceDeployments : Deployments
{
    private protected RecordedLog Log { get; } = new();

    protected Task<IHost> DeployServiceAsync(
        Action<DurableTaskRegistry> tasks,
        BeginsWith defaults = BeginsWith.Today,
        Action<IDurableTaskWorkerBuilder>? configure = null) => DeployAsync(tasks, worker =>
    {
        worker.Services.AddService("shop", defaults).AddSingleton<ILoggerProvider>(Log);
        configure?.Invoke(worker);
    });

    protected Task RetryAsync(string id = "a") => Node.Replica.WorkflowService.ExecuteAsync(new RetryParkedWork(id), default);

    protected Task SkipAsync(string id = "a") =>
        Node.Replica.WorkflowService.ExecuteAsync(new RetryParkedWork(id) { Skips = true }, default);

    /// <summary>Returns the text of the instance's wait that has the problem.</summary>
    private protected Task<string> ProblemAsync(WaitProblem problem, string id = "a") => Eventually.GetAsync(
        $"instance {id} has the problem {problem}",
        async () => (await InfoAsync(id)).Waits.FirstOrDefault(wait => wait.Problem == problem)?.Text);
}
