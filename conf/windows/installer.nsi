; The installer of the sync client, for one user and without an administrator. tools/package-windows defines VERSION, ICON, OUTPUT,
; and FILES, the folder with what is installed.
Target amd64-unicode
SetCompressor /SOLID lzma
RequestExecutionLevel user
ManifestDPIAware true
Name "$(Product)"
BrandingText "Gabion ${VERSION}"
OutFile "${OUTPUT}"
InstallDir "$LOCALAPPDATA\Programs\Gabion Sync"

!include MUI2.nsh
!include WinVer.nsh

!define RUN_KEY "Software\Microsoft\Windows\CurrentVersion\Run"
!define UNINSTALL_KEY "Software\Microsoft\Windows\CurrentVersion\Uninstall\GabionSync"
!define TRAY "$INSTDIR\gabion-sync-tray.exe"

!define MUI_ICON "${ICON}"
!define MUI_UNICON "${ICON}"
!define MUI_WELCOMEPAGE_TEXT "$(Welcome)"
!define MUI_FINISHPAGE_RUN "${TRAY}"
!insertmacro MUI_PAGE_WELCOME
!insertmacro MUI_PAGE_INSTFILES
!insertmacro MUI_PAGE_FINISH
!define MUI_UNCONFIRMPAGE_TEXT_TOP "$(FilesStay)"
!insertmacro MUI_UNPAGE_CONFIRM
!insertmacro MUI_UNPAGE_INSTFILES
!insertmacro MUI_LANGUAGE English
!insertmacro MUI_LANGUAGE SimpChinese

!macro Text NAME ENGLISH CHINESE
  LangString ${NAME} ${LANG_ENGLISH} "${ENGLISH}"
  LangString ${NAME} ${LANG_SIMPCHINESE} "${CHINESE}"
!macroend
!insertmacro Text Product "Gabion Sync (preview)" "Gabion 同步（预览版）"
!insertmacro Text Welcome \
  "Gabion Sync keeps folders on this computer the same as your disks on a Gabion server.$\n$\n\
  This is a preview. It has been tested under Wine, and not yet on Windows itself. Keep a backup of the files that you sync.$\n$\n\
  It is installed for you alone, and starts when you sign in to Windows." \
  "Gabion 同步使本机文件夹与 Gabion 服务器上的网盘保持一致。$\n$\n\
  这是预览版，仅在 Wine 下测试过，尚未在真正的 Windows 上测试。请为要同步的文件保留备份。$\n$\n\
  程序只为当前用户安装，并在登录 Windows 时启动。"
!insertmacro Text FilesStay "This removes the program. Your synced folders and your settings stay." \
  "这将移除程序。同步文件夹和设置会保留。"
!insertmacro Text TooOld "Gabion Sync needs Windows 10 version 1809 or later." "Gabion 同步需要 Windows 10 1809 或更高版本。"
!insertmacro Text StillRunning "Gabion Sync is still running. End it, and try again." "Gabion 同步仍在运行。请将其结束后重试。"

; A program cannot be opened for writing while it runs.
!macro AwaitEnd PROGRAM
  StrCpy $0 0
  ${DoWhile} ${FileExists} "${PROGRAM}"
    ClearErrors
    FileOpen $1 "${PROGRAM}" a
    ${IfNot} ${Errors}
      FileClose $1
      ${Break}
    ${ElseIf} $0 >= 150
      MessageBox MB_ICONSTOP "$(StillRunning)" /SD IDOK
      Abort
    ${EndIf}
    IntOp $0 $0 + 1
    Sleep 200
  ${Loop}
!macroend

!macro StopPrograms
  ExecWait '"${TRAY}" --quit'
  !insertmacro AwaitEnd "${TRAY}"
  !insertmacro AwaitEnd "$INSTDIR\gabion-sync.exe"
!macroend

Function .onInit
  ${IfNot} ${AtLeastBuild} 17763
    MessageBox MB_ICONSTOP "$(TooOld)" /SD IDOK
    Abort
  ${EndIf}
FunctionEnd

Section
  !insertmacro StopPrograms
  SetOutPath "$INSTDIR"
  File "${FILES}/gabion-sync.exe" "${FILES}/gabion-sync-tray.exe" "${FILES}/licenses.txt"
  WriteUninstaller "$INSTDIR\uninstall.exe"
  CreateShortcut "$SMPROGRAMS\Gabion Sync.lnk" "${TRAY}"
  WriteRegStr HKCU "${RUN_KEY}" "Gabion Sync" '"${TRAY}" --autostart'
  WriteRegStr HKCU "${UNINSTALL_KEY}" DisplayName "$(Product)"
  WriteRegStr HKCU "${UNINSTALL_KEY}" DisplayVersion "${VERSION}"
  WriteRegStr HKCU "${UNINSTALL_KEY}" DisplayIcon "${TRAY}"
  WriteRegStr HKCU "${UNINSTALL_KEY}" UninstallString '"$INSTDIR\uninstall.exe"'
  WriteRegDWORD HKCU "${UNINSTALL_KEY}" NoModify 1
  WriteRegDWORD HKCU "${UNINSTALL_KEY}" NoRepair 1
  ${If} ${Silent}
    Exec '"${TRAY}" --autostart'
  ${EndIf}
SectionEnd

; Only by name, as the user may keep other files there.
Section Uninstall
  !insertmacro StopPrograms
  Delete "$SMPROGRAMS\Gabion Sync.lnk"
  DeleteRegValue HKCU "${RUN_KEY}" "Gabion Sync"
  DeleteRegKey HKCU "${UNINSTALL_KEY}"
  Delete "${TRAY}"
  Delete "$INSTDIR\gabion-sync.exe"
  Delete "$INSTDIR\licenses.txt"
  Delete "$INSTDIR\uninstall.exe"
  RMDir "$INSTDIR"
SectionEnd
