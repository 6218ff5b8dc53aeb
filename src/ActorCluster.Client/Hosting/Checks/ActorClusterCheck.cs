using ActorCluster.Client.Hosting.Checks;
using ActorCluster.Client.Hosting.Permissions;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Hosting;

/// <summary>Lets a pipeline check a build against production before it deploys that build.</summary>
public static class ActorClusterCheck
{
    /// <summary>
    /// Runs the host, unless the first argument is <c>check</c>. It then only reads: it loads the stored streams, compares the tables' rows
    /// and replays the running workflows with this build's code, and prints what would break or change. It starts no hosted service,
    /// handler, activity or node. With the argument <c>permissions</c>, it prints what its registrations need, for
    /// <c>actorcluster role grant</c>; <c>--read-only</c> prints what a check needs. In each case, it disposes of the host at the end.
    /// </summary>
    /// <param name="host">The built host, of which no service has been resolved yet.</param>
    /// <param name="args">
    /// The program's arguments. A check takes <c>--cluster CONNECTION</c>, <c>--sample COUNT</c>, <c>--json FILE</c> and
    /// <c>--fail-on-change</c>, and settings such as <c>--ConnectionStrings:Postgres=...</c>.
    /// </param>
    /// <param name="cancellationToken">Stops the host or the check.</param>
    /// <returns>
    /// The exit code. After a run, it is <see cref="Environment.ExitCode"/>, which a failed node sets. After a check, it is 1 if something
    /// would break, 2 if something could not be checked, and otherwise 0.
    /// </returns>
    public static async Task<int> RunOrCheckAsync(this IHost host, string[] args, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(host);
        ArgumentNullException.ThrowIfNull(args);
        if (args is ["permissions", .. var rest])
        {
            using (host)
            {
                return PermissionsCommand.Run(host.Services, rest, Console.Out, Console.Error);
            }
        }

        if (args is not ["check", .. var options])
        {
            await host.RunAsync(cancellationToken).ConfigureAwait(false);
            return Environment.ExitCode;   // What Main returns would replace the code of a failed node.
        }

        using (host)
        {
            return await new CheckCommand(host.Services, Console.Out, Console.Error).RunAsync(options, cancellationToken)
                .ConfigureAwait(false);
        }
    }
}
