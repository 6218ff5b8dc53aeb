using ActorCluster.Client;
using Microsoft.DurableTask;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActorCluster.Workflows.Tasks;

/// <summary>Makes each activity and entity once when the host starts, to find a forgotten registration before the first call.</summary>
internal static class ActivityServices
{
    /// <exception cref="InvalidOperationException">The container cannot make an activity.</exception>
    public static async Task RequireAsync(IServiceProvider host)
    {
        List<string> problems = [];
        var registry = host.GetRequiredService<IOptionsMonitor<DurableTaskRegistry>>().CurrentValue;
        List<(string Task, Func<IServiceProvider, object> Create)> tasks =
        [
            .. registry.GetActivities().Select(each => ($"activity '{each.Key}'", each.Value)),
            .. registry.GetEntities().Select(each => ($"entity '{each.Key}'", each.Value)),
        ];
        foreach (var (task, create) in tasks)
        {
            var scope = host.CreateAsyncScope();
            await using var disposing = scope.ConfigureAwait(false);
            try
            {
                create(scope.ServiceProvider);
            }
            catch (InvalidOperationException missing) when (IsOfContainer(missing))
            {
                var lacksStore = missing.Message.Contains(typeof(IAggregateStore<>).Name, StringComparison.Ordinal);
                problems.Add($"{task} cannot run: {missing.Message}{(lacksStore ? " AddAggregate<T>() adds a store." : "")}");
            }
            catch (Exception other) when (other is not OutOfMemoryException)
            {
                // A constructor may need what only an attempt has, such as its tenant's space.
                host.GetRequiredService<ILoggerFactory>().CreateLogger(typeof(ActivityServices))
                    .LogDebug(other, "The services of {Task} cannot be checked at the start", task);
            }
        }

        if (problems.Count > 0)
        {
            throw new InvalidOperationException(string.Join(Environment.NewLine, problems));
        }
    }

    private static bool IsOfContainer(Exception failure) =>
        failure.Source?.StartsWith(typeof(ServiceCollection).Namespace!, StringComparison.Ordinal) == true;
}
