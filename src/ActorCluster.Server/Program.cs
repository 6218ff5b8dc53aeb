using System.CommandLine;
using System.Text;
using ActorCluster.Server;
using ActorCluster.Server.Cli;

return await CommandRun.GuardAsync(async () =>
{
    if (Console.IsOutputRedirected && Console.OutputEncoding is not UTF8Encoding)
    {
        // The locale's encoding would lose letters of data that go to a file or a program.
        Console.SetOut(new StreamWriter(Console.OpenStandardOutput(), new UTF8Encoding(false)) { AutoFlush = true });
    }

    ArgumentTexts.Check(args);
    var parsed = CommandTree.Parse(args);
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
