using ActorCluster.Hosting;
using Microsoft.DurableTask;
using Microsoft.Extensions.DependencyInjection;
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
            .. registry.GetActivities().Select(each => ($"activity '{each.Key}'", ConstructedActivities.Track(each.Value))),
            .. registry.GetEntities().Select(each => ($"entity '{each.Key}'", each.Value)),
        ];
        foreach (var (task, create) in tasks)
        {
            if (await ScopedInstance.FindMissingAsync(host, task, scope => Task.FromResult(create(scope))).ConfigureAwait(false) is { } why)
            {
                problems.Add(why);
            }
        }

        if (problems.Count > 0)
        {
            throw new InvalidOperationException(string.Join(Environment.NewLine, problems));
        }
    }
}
