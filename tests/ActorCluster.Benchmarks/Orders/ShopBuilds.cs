using System.Diagnostics;
using System.IO.Compression;
using System.Security.Cryptography;

namespace ActorCluster.Benchmarks.Orders;

/// <summary>The program of <see cref="ShopProcess"/>, for this checkout or for another release.</summary>
internal static class ShopBuilds
{
    private const string TemplatePackage = "ActorCluster.Templates.";

    public static string Current => (string)AppContext.GetData("ActorCluster.TemplateShop.Program")!;

    /// <summary>Builds the template of a release with the libraries of that release.</summary>
    /// <param name="packages">The output of <c>dotnet pack</c>.</param>
    public static async Task<string> BuildBaselineAsync(DirectoryInfo packages)
    {
        if (packages.GetFiles($"{TemplatePackage}*.nupkg") is not [var template])
        {
            throw new InvalidOperationException($"{packages} must have the packages of exactly one release");
        }

        // Many commits share a version, so each set of packages is restored into a folder of its own.
        var project = Path.GetFullPath("../../..", Path.GetDirectoryName(Current)!);
        var hash = Convert.ToHexString(SHA256.HashData(await File.ReadAllBytesAsync(template.FullName)), 0, 4);
        var folder = Path.Combine(project, "obj", $"baseline-{hash}");
        var sources = Path.Combine(folder, "template");
        var output = Path.Combine(folder, "program");
        await ZipFile.ExtractToDirectoryAsync(template.FullName, sources, overwriteFiles: true);
        string[] arguments =
        [
            "build", project, "-c", "Release", "-v", "quiet", "--artifacts-path", folder, "-o", output,
            $"-p:BaselineVersion={Path.GetFileNameWithoutExtension(template.Name)[TemplatePackage.Length..]}",
            $"-p:ServiceFolder={Directory.GetDirectories(sources, "Service", SearchOption.AllDirectories).Single()}",
            $"-p:RestoreAdditionalProjectSources={packages.FullName}",
            $"-p:RestorePackagesPath={Path.Combine(folder, "packages")}",
        ];
        using var build = Process.Start("dotnet", arguments);
        await build.WaitForExitAsync();
        if (build.ExitCode != 0)
        {
            throw new InvalidOperationException($"the build with the packages in {packages} has failed");
        }

        return Path.Combine(output, Path.GetFileName(Current));
    }
}
