using ActorCluster.Client;
using ActorCluster.Workflows;
using Microsoft.DurableTask;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>Orchestrator code that a seed has written. It uses all that also works on a worker of the plain SDK.</summary>
internal sealed class GeneratedProgram(int seed)
{
    private readonly Random _random = new(seed);

    private delegate Task<string> Part(TaskOrchestrationContext context);

    public static Task<string> RunAsync(TaskOrchestrationContext context, int seed) =>
        new GeneratedProgram(seed).Sequence(depth: 3)(context);

    private static async Task<string> NameAsync(string name, Task step)
    {
        await step;
        return name;
    }

    private Part Sequence(int depth)
    {
        var parts = PartsOf(depth);
        return async context =>
        {
            var results = "";
            foreach (var part in parts)
            {
                results += await part(context);
                context.SetCustomStatus(results);
            }

            return results;
        };
    }

    private Part[] PartsOf(int depth) => [.. Enumerable.Range(0, _random.Next(1, 4)).Select(_ => depth == 0 ? Step() : Block(depth - 1))];

    private Part Block(int depth)
    {
        var (parts, body) = (PartsOf(depth), Sequence(depth));
        return _random.Next(7) switch
        {
            0 => async context => string.Concat(await Task.WhenAll(parts.Select(part => part(context)))),
            1 => async context => await await Task.WhenAny(parts.Select(part => part(context))),
            2 or 3 => CatchAsync,
            4 => context => context.WithCompensationAsync(CompensatedBy(context), maxAttempts: 2),
            _ => Step(),
        };

        Func<CompensationScope, Task<string>> CompensatedBy(TaskOrchestrationContext context) => scope =>
        {
            scope.Add("undo", () => parts[0](context));
            return body(context);
        };

        async Task<string> CatchAsync(TaskOrchestrationContext context)
        {
            try
            {
                return await body(context);
            }
            catch (Exception failure)
            {
                return failure.GetType().Name;
            }
        }
    }

    private Part Step()
    {
        var (name, input, options) = ($"n{_random.Next(3)}", Input(), Options());
        return _random.Next(12) switch
        {
            < 4 => context => context.CallActivityAsync<string>(name, input, options),
            4 or 5 => context => context.CallSubOrchestratorAsync<string>(name, input, options),
            6 => context => NameAsync("timer", context.CreateTimer(TimeSpan.FromDays(4), CancellationToken.None)),
            7 => context => context.WaitForExternalEvent<string>("go"),
            8 => context => NameAsync("commit", context.CommitAsync(name, new AtomicCommit().Put(name, "1"))),
            9 => context => NameAsync("last", context.CommitAsync(new AtomicCommit().Delete(name))),
            10 => Send,
            _ => context => Task.FromResult($"{context.GetInput<int>()} {context.NewGuid()} {context.CurrentUtcDateTime:O}"),
        };

        Task<string> Send(TaskOrchestrationContext context)
        {
            context.SendEvent("other", name, input!);
            return Task.FromResult("sent");
        }
    }

    /// <summary>A type cannot be written, and options are a mistake that the SDK refuses.</summary>
    private object? Input() => _random.Next(14) switch
    {
        < 4 => null,
        4 => typeof(int),
        5 => new TaskOptions(),
        6 => new object?[] { 1, null },
        7 => "",
        _ => _random.Next(100),
    };

    private TaskOptions? Options() => _random.Next(8) switch
    {
        0 => TaskOptions.FromRetryPolicy(new(3, TimeSpan.FromSeconds(1))),
        1 => TaskOptions.FromRetryHandler(async retry =>
            await retry.OrchestrationContext.CallActivityAsync<string>("ask") is not null && retry.LastAttemptNumber < 2),
        2 => new TaskOptions { Version = "2" }.WithTimeout(TimeSpan.FromSeconds(1)),
        3 => new SubOrchestrationOptions(instanceId: $"child-{_random.Next(100)}"),
        _ => null,
    };
}
