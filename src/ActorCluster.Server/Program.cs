using System.CommandLine;
using ActorCluster.Server;
using ActorCluster.Server.Cli;

return await CommandRun.GuardAsync(async () =>
{
    ArgumentTexts.Check(args);

    // By default "@ann" would stand for the content of a file named ann.
    var parsed = CommandTree.Create().Parse(args, new ParserConfiguration { ResponseFileTokenReplacer = null });
    foreach (var warning in MistypedOptions.Warnings(parsed))
    {
        Console.Error.WriteLine(warning);
    }

    var exitCode = await parsed.InvokeAsync(new InvocationConfiguration
    {
        ProcessTerminationTimeout = null,
        EnableDefaultExceptionHandler = false,

        // A script must not take the help after a wrong argument for the command's result.
        Output = parsed.Errors.Count > 0 ? Console.Error : Console.Out,
    });

    // What is wrong with the arguments is printed by then, and nothing was tried.
    return parsed.Errors.Count > 0 ? ExitCodes.Refused : exitCode;
});
