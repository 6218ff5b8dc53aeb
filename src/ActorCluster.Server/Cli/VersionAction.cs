using System.CommandLine;
using System.CommandLine.Invocation;
using ActorCluster.Runtime;

namespace ActorCluster.Server.Cli;

/// <summary>Prints the version with its commit, which the assembly's own version lacks.</summary>
internal sealed class VersionAction : SynchronousCommandLineAction
{
    public override bool ClearsParseErrors => true;

    public override int Invoke(ParseResult parseResult)
    {
        parseResult.InvocationConfiguration.Output.WriteLine(Releases.Full);
        return 0;
    }
}
