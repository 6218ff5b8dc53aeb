using System.CommandLine;
using System.CommandLine.Invocation;
using ActorCluster.Server.Terminal;
using ActorCluster.Settings;

namespace ActorCluster.Server.Cli.Security;

/// <summary>What <c>init</c> and a restore add for nodes that need it: their certificates, and the login of root.</summary>
internal sealed class ClusterSecurity
{
    private readonly List<string> _lines = [];
    private RootLogin? _root;

    /// <summary>Does all that can fail, so call it before a change that cannot be undone.</summary>
    /// <exception cref="SettingsException">No node would start with these settings.</exception>
    public static async Task<ClusterSecurity> PrepareAsync(NodeSettings? settings, CancellationToken cancellation)
    {
        var security = new ClusterSecurity();
        if (settings is null)
        {
            return security;
        }

        security._root = settings.RequiresLogins ? await RootLogin.ChooseAsync(settings, cancellation) : null;
        if (settings is { IsInsecure: false, Tls: { Peers: null, Folder: { } folder } })
        {
            security._lines.AddRange(MemberCertificates.Issue(settings, folder, TimeProvider.System.GetUtcNow()));
        }
        else
        {
            Exposure.RequireProtection(settings);
        }

        return security;
    }

    /// <summary>Gives a restore the option <c>--config</c>, with which it secures the new cluster as <c>init</c> does.</summary>
    public static Command AddTo(Command restore)
    {
        var action = (AsynchronousCommandLineAction)restore.Action!;
        return restore.WithNodeFile().Running(async (parsed, cancellation) =>
        {
            var data = parsed.GetRequiredValue<DirectoryInfo>("--data").FullName;
            var security = await PrepareAsync(NodeFile.Read(parsed, data), cancellation);
            var exitCode = await action.InvokeAsync(parsed, cancellation);
            if (exitCode == ExitCodes.Ok)
            {
                security.Finish(data, Stdio.Error);
                if (security._root is not null)
                {
                    await Stdio.Error.WriteLineAsync("If the backup has authentication on, root keeps its password from there instead.");
                    await Stdio.Error.WriteLineAsync("On the other machines, leave out --config: a cluster has one root and one CA.");
                }
            }

            return exitCode;
        });
    }

    public void Finish(string dataDirectory, TextWriter output)
    {
        _lines.ForEach(output.WriteLine);
        if (_root is not null)
        {
            output.WriteLine(_root.SaveIn(dataDirectory));
        }
    }
}
