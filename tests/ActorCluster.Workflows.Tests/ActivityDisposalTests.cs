using System.Collections.Concurrent;
using Microsoft.DurableTask;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

public sealed class ActivityDisposalTests : ServiceDeployments
{
    [Fact]
    public async Task The_worker_disposes_once_of_what_it_constructs_and_of_nothing_else()
    {
        var open = new OpenObjects();
        using var shared = new Shared(open);
        await DeployServiceAsync(
            tasks => tasks.AddActivity<Export>().AddActivity<Registered>().AddActivity(shared)
                .AddOrchestratorFunc("flow", async context =>
                {
                    await context.CallActivityAsync(nameof(Registered), 1);
                    await context.CallActivityAsync(nameof(Shared), 1);
                    await context.CallActivityAsync(nameof(Export), 1);
                    return await Record.ExceptionAsync(() => context.CallActivityAsync(nameof(Export), 0)) is not null;
                }),
            configure: worker => worker.Services.AddSingleton(open).AddKeyedSingleton("folder", "exports").AddScoped<Registered>());

        await StartAsync();

        Assert.True((await EndAsync()).ReadOutputAs<bool>());
        await Clock.SettleAsync();
        Assert.Equal("Export 0, Registered 0, Shared 1", $"{open}");
    }

    private sealed class OpenObjects
    {
        private readonly ConcurrentDictionary<string, int> _byClass = [];

        public void Count(object task, int by) => _byClass.AddOrUpdate(task.GetType().Name, by, (_, count) => count + by);

        public override string ToString() => string.Join(", ", _byClass.Select(each => $"{each.Key} {each.Value}").Order());
    }

    private abstract class Counted : TaskActivity<int, int>, IDisposable
    {
        private readonly OpenObjects _open;

        protected Counted(OpenObjects open)
        {
            _open = open;
            open.Count(this, 1);
        }

        public override Task<int> RunAsync(TaskActivityContext context, int input) => Task.FromResult(1 / input);

        public void Dispose() => _open.Count(this, -1);
    }

    private sealed class Export(OpenObjects open, [FromKeyedServices("folder")] string folder) : Counted(open)
    {
        public override string ToString() => folder;
    }

    private sealed class Registered(OpenObjects open) : Counted(open);

    private sealed class Shared(OpenObjects open) : Counted(open);
}
