using Xunit;

namespace ActorCluster.MultiNode.Tests.Harness;

/// <summary>Replaces functions of the C library in a node's process. A test that uses it needs "cc".</summary>
internal static class PreloadedLibrary
{
    /// <summary>Compiles C code into a folder, whose path the code has as <c>FOLDER</c>.</summary>
    /// <returns>The variable for the process's environment.</returns>
    public static async Task<(string Name, string Value)> CompileAsync(string folder, string code)
    {
        var library = Path.Combine(folder, "preloaded.so");
        var compiler = ForeignProgram.Command("cc", "-shared", "-fPIC", $"-DFOLDER=\"{folder}\"", "-o", library, "-xc", "-");
        var compiled = await Tool.RunAsync(compiler, code);
        Assert.True(compiled.ExitCode == 0, compiled.Error);
        return ("LD_PRELOAD", library);
    }
}
